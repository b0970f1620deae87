/**
 * `skep swarm inspect`: the swarm's settings and root certificate. (Docker has no such command; it
 * shows them in `info`.)
 */
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import type { FlagSet } from "../../flags/flag.js";
import { INSPECT_FLAGS, printInspected } from "../../output/inspect.js";

const FLAGS = { format: INSPECT_FLAGS.format } satisfies FlagSet;

export const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display detailed information about the swarm",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run({ client, stdout }, { flags }) {
    await printInspected(stdout, flags, {
      references: ["swarm"],
      fetch: () => client.requestText("GET /swarm"),
      type: "Swarm",
    });
  },
});
