/**
 * `skep network create`: creates an overlay network, or with `--driver bridge` and the like a
 * network of this host's engine.
 */
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf, words } from "../../flags/completion-sources.js";
import { type FlagSet, list, repeatable, text } from "../../flags/flag.js";
import { parseLabel, toMap } from "../../flags/key-values.js";
import { toggle } from "../../flags/numbers.js";
import { omitUndefined } from "../../omit-undefined.js";
import { SUBNET_FLAGS, subnetsFrom } from "./subnets.js";

const FLAGS = {
  ...SUBNET_FLAGS,
  attachable: toggle("Allow standalone containers to attach (docker run --network)"),
  "config-from": text("Network to copy the configuration from", { completion: namesOf("network") }),
  "config-only": toggle("Create a configuration-only network"),
  driver: text('Network driver (default "overlay")', {
    short: "d",
    completion: words("overlay", "bridge"),
  }),
  ingress: toggle("Create the routing mesh network for published ports"),
  internal: toggle("Restrict external access to the network"),
  "ipam-driver": text("IP address management driver"),
  "ipam-opt": list("Set options of the IPAM driver (key=value)"),
  ipv4: toggle("Enable IPv4 address assignment (default true)"),
  ipv6: toggle("Enable IPv6 address assignment (requires an IPv6 --subnet)"),
  label: repeatable("list", 'Set metadata on the network ("key=value")', parseLabel),
  opt: repeatable("map", "Set options of the network driver (key=value)", parseLabel, {
    short: "o",
  }),
  scope: text('Scope of the network ("swarm", "local")', { completion: words("swarm", "local") }),
} satisfies FlagSet;

export const createCommand = defineCommand({
  name: "create",
  summary: "Create a network",
  synopsis: "[OPTIONS] NETWORK",
  arguments: ONE_ARGUMENT,
  flags: FLAGS,
  async run({ client, stdout, stderr }, { flags, args: [name = ""] }) {
    const from = flags["config-from"];
    const body: NetworkCreateRequest = omitUndefined({
      Name: name,
      Driver: flags.driver ?? "overlay",
      Scope: flags.scope,
      Internal: flags.internal ?? false,
      Attachable: flags.attachable ?? false,
      Ingress: flags.ingress ?? false,
      ConfigOnly: flags["config-only"] ?? false,
      ConfigFrom: from === undefined ? undefined : { Network: from },
      EnableIPv4: flags.ipv4,
      EnableIPv6: flags.ipv6,
      IPAM: {
        Driver: flags["ipam-driver"] ?? "default",
        Options: toMap(flags["ipam-opt"] ?? []),
        Config: subnetsFrom(flags),
      },
      Options: toMap(flags.opt ?? []),
      Labels: toMap(flags.label ?? []),
    });
    const created = await client.request("POST /networks/create", { body });
    if (created.Warning !== "") printLine(stderr, `WARNING: ${created.Warning}`);
    printLine(stdout, created.Id);
  },
});
