/** `skep swarm join-token`: prints or rotates the join tokens. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { words } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { type JoinRole, printJoinCommands } from "./join-instructions.js";

const FLAGS = {
  quiet: toggle("Only display token", { short: "q" }),
  rotate: toggle("Rotate join token"),
} satisfies FlagSet;

export const joinTokenCommand = defineCommand({
  name: "join-token",
  summary: "Manage join tokens",
  synopsis: "[OPTIONS] (worker|manager)",
  arguments: ONE_ARGUMENT,
  completion: words("worker", "manager"),
  flags: FLAGS,
  async run({ client, stdout }, { flags, args }) {
    const role = parseRole(args[0] ?? "");
    if (flags.rotate === true) {
      const { Version: version, Spec: body } = await client.request("GET /swarm");
      const which = role === "worker" ? "rotateWorkerToken" : "rotateManagerToken";
      const query = { version: version.Index, [which]: true };
      await client.request("POST /swarm/update", { query, body });
      if (flags.quiet !== true) {
        printLine(stdout, `Successfully rotated ${role} join token.\n`);
      }
    }
    if (flags.quiet === true) {
      const { JoinTokens: tokens } = await client.request("GET /swarm");
      printLine(stdout, role === "worker" ? tokens.Worker : tokens.Manager);
      return;
    }
    const info = await client.request("GET /info");
    await printJoinCommands({ client, stdout }, info.Swarm?.NodeID ?? "", [role]);
  },
});

function parseRole(input: string): JoinRole {
  if (input === "worker" || input === "manager") return input;
  throw new UsageError(`unknown role ${input} (must be worker or manager)`);
}
