/** `skep volume inspect`: the record of a volume. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { namesOf } from "../../flags/completion-sources.js";
import { INSPECT_FLAGS, printInspected } from "../../output/inspect.js";

export const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display the copies, the standby, the group, the policy and the operations of volumes",
  synopsis: "[OPTIONS] VOLUME [VOLUME...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: { format: INSPECT_FLAGS.format },
  async run({ client, stdout }, { flags, args }) {
    await printInspected(stdout, flags, {
      references: args,
      fetch: (id) =>
        explainMissingVolumeRoute(
          "inspect a volume",
          client.requestText("GET /skep/v1/volumes/:id", { id }),
        ),
      type: "any",
    });
  },
});
