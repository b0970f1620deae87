/** `skep network update`: adds subnets to a network, or switches its encryption. */
import type { NetworkUpdateRequest } from "../../../shared/docker-api/network.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { switchEncryption } from "../../operations/switch-encryption.js";
import { SUBNET_FLAGS, subnetsFrom } from "./subnets.js";

const FLAGS = {
  encrypted: toggle(
    "Switch the encryption between hosts on, or with =false off, while the network serves",
  ),
  gateway: SUBNET_FLAGS.gateway,
  "ip-range": SUBNET_FLAGS["ip-range"],
  "subnet-add": {
    ...SUBNET_FLAGS.subnet,
    summary: "Additional subnet in CIDR format, used when the others are full",
  },
} satisfies FlagSet;

export const updateCommand = defineCommand({
  name: "update",
  summary: "Add subnets to a network, or switch its encryption",
  synopsis: "[OPTIONS] NETWORK",
  arguments: ONE_ARGUMENT,
  completion: namesOf("network"),
  flags: FLAGS,
  async run(context, { flags: { encrypted, "subnet-add": subnet, ...parts }, args: [name = ""] }) {
    if (subnet === undefined && encrypted === undefined)
      throw new UsageError("nothing to update: --subnet-add or --encrypted is required");
    if (subnet === undefined && Object.keys(parts).length > 0)
      throw new UsageError("--gateway and --ip-range need --subnet-add");
    if (subnet !== undefined) {
      const body: NetworkUpdateRequest = { AddSubnets: subnetsFrom({ ...parts, subnet }) };
      await context.client.request("POST /skep/v1/networks/:id/update", { id: name, body });
    }
    if (encrypted !== undefined) await switchEncryption(context, name, encrypted ? "on" : "off");
    printLine(context.stdout, name);
  },
});
