/** `skep network update`: adds subnets to a network whose addresses are used up. */
import type { NetworkUpdateRequest } from "../../../shared/docker-api/network.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { SUBNET_FLAGS, subnetsFrom } from "./subnets.js";

const FLAGS = {
  gateway: SUBNET_FLAGS.gateway,
  "ip-range": SUBNET_FLAGS["ip-range"],
  "subnet-add": {
    ...SUBNET_FLAGS.subnet,
    summary: "Additional subnet in CIDR format, used when the others are full",
  },
} satisfies FlagSet;

export const updateCommand = defineCommand({
  name: "update",
  summary: "Add subnets to a network",
  synopsis: "[OPTIONS] NETWORK",
  arguments: ONE_ARGUMENT,
  completion: namesOf("network"),
  flags: FLAGS,
  async run({ client, stdout }, { flags: { "subnet-add": subnet, ...parts }, args: [name = ""] }) {
    if (subnet === undefined) throw new UsageError("nothing to update: --subnet-add is required");
    const body: NetworkUpdateRequest = { AddSubnets: subnetsFrom({ ...parts, subnet }) };
    await client.request("POST /skep/v1/networks/:id/update", { id: name, body });
    printLine(stdout, name);
  },
});
