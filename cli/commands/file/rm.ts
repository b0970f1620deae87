/** `skep secret rm`, `skep config rm`. */
import { AT_LEAST_ONE_ARGUMENT, type Command, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { forEachReference } from "../../operations/for-each.js";

export function removeCommand(kind: "secret" | "config"): Command {
  const noun = kind.toUpperCase();
  return defineCommand({
    name: "rm",
    aliases: ["remove"],
    summary: `Remove one or more ${kind}s`,
    synopsis: `${noun} [${noun}...]`,
    arguments: AT_LEAST_ONE_ARGUMENT,
    completion: namesOf(kind),
    destroys: true,
    flags: {},
    async run({ client, stdout }, { args }) {
      await forEachReference(args, async (reference) => {
        await client.request(`DELETE /${kind}s/:id`, { id: reference });
        printLine(stdout, reference);
      });
    },
  });
}
