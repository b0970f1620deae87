/** `skep service rm`: removes services and their tasks. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { forEachReference } from "../../operations/for-each.js";

export const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove one or more services",
  synopsis: "SERVICE [SERVICE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("service"),
  destroys: true,
  flags: {},
  async run({ client, stdout }, { args }) {
    await forEachReference(args, async (reference) => {
      await client.request("DELETE /services/:id", { id: reference });
      printLine(stdout, reference);
    });
  },
});
