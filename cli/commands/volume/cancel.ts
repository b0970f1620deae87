/** `skep volume cancel VOLUME`: ends the operation on a volume and its group. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { namesOf } from "../../flags/completion-sources.js";

export const cancelCommand = defineCommand({
  name: "cancel",
  summary: "End the running move, or any other operation, of a volume",
  synopsis: "VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: {},
  async run({ client, stdout }, { args: [name = ""] }) {
    await explainMissingVolumeRoute(
      "cancel a move",
      client.request("POST /skep/v1/volumes/:id/cancel", { id: name }),
    );
    printLine(stdout, name);
  },
});
