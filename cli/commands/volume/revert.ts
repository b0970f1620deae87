/** `skep volume revert VOLUME`: makes a kept copy the current one, and keeps the one that it replaces. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { namesOf } from "../../flags/completion-sources.js";
import { DETACH_FLAG, report } from "../backup/follow.js";
import { requireCopies } from "./require-copies.js";
import { COPY_FLAG, NODE_FLAG } from "./volume-arguments.js";

export const revertCommand = defineCommand({
  name: "revert",
  summary: "Return a volume and its group to kept copies, by default the last replaced",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: { ...COPY_FLAG, ...DETACH_FLAG, ...NODE_FLAG },
  async run(context, { flags: { copy, detach, node }, args: [name = ""] }) {
    const begun = await requireCopies(
      "revert a volume",
      context.client.request("POST /skep/v1/volumes/:id/revert", {
        id: name,
        query: { copy, node },
      }),
    );
    await report(context, name, begun, { detach });
  },
});
