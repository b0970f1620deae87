/**
 * `skep network inspect`: subnets and address usage; with `--verbose` also peers, services and
 * tasks.
 */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { INSPECT_FLAGS, printInspected } from "../../output/inspect.js";

const FLAGS = {
  format: INSPECT_FLAGS.format,
  verbose: toggle("Also show the peers, services and tasks of the network", { short: "v" }),
} satisfies FlagSet;

export const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display detailed information on one or more networks",
  synopsis: "[OPTIONS] NETWORK [NETWORK...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("network"),
  flags: FLAGS,
  async run({ client, stdout }, { flags: { verbose, ...flags }, args }) {
    const query = { verbose: verbose === true ? true : undefined };
    await printInspected(stdout, flags, {
      references: args,
      fetch: (reference) => client.requestText("GET /networks/:id", { id: reference, query }),
      type: "Network",
    });
  },
});
