/** `skep volume rm VOLUME...`: removes one copy of each volume with its content. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { printLine } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { forEachReference } from "../../operations/for-each.js";
import { COPY_FLAG, NODE_FLAG } from "./volume-arguments.js";

export const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove an unused copy of a volume with its content, or forget one whose node is gone",
  synopsis: "[OPTIONS] VOLUME [VOLUME...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("volume"),
  destroys: true,
  flags: { ...COPY_FLAG, ...NODE_FLAG, ...YES_FLAG },
  async run(context, { flags, args }) {
    const { client, stdout } = context;
    const { copy, node } = flags;
    if (copy === "") throw new UsageError("--copy needs the id of a copy");
    if (copy !== undefined && args.length > 1)
      throw new UsageError("--copy can be used with only one volume");
    if (shouldConfirm(context, flags)) {
      const which = copy === undefined ? "" : `the copy ${copy} of `;
      const where = node === undefined ? "" : ` on ${node}`;
      await confirm(
        context,
        `This deletes ${which}${args.join(", ")}${where} with all its content. Continue?`,
        "nothing was removed",
      );
    }
    await forEachReference(args, async (name) => {
      const volume = { id: name, query: { node } };
      if (copy === undefined) await client.request("DELETE /skep/v1/volumes/:id", volume);
      else
        await explainMissingVolumeRoute(
          "remove a copy by its id",
          client.request("DELETE /skep/v1/volumes/:id/copies/:copy", { ...volume, copy }),
        );
      printLine(stdout, name);
    });
  },
});
