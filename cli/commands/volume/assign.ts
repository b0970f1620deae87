/** `skep volume assign VOLUME SLOT`: makes a copy of unknown owner the volume of a replica that has lost its own. */
import { defineCommand } from "../../command.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { namesOf } from "../../flags/completion-sources.js";
import { DETACH_FLAG, report } from "../backup/follow.js";
import { COPY_FLAG, NODE_FLAG } from "./volume-arguments.js";

export const assignCommand = defineCommand({
  name: "assign",
  summary: "Give a copy whose owner is unknown to a replica that has lost its volume",
  synopsis: "[OPTIONS] VOLUME SLOT",
  arguments: { min: 2, max: 2 },
  completion: { kind: "positions", sources: [namesOf("volume")] },
  flags: { ...COPY_FLAG, ...NODE_FLAG, ...DETACH_FLAG },
  async run(context, { flags, args: [name = "", slot = ""] }) {
    const query = { copy: flags.copy, node: flags.node, slot };
    const begun = await explainMissingVolumeRoute(
      "assign a copy",
      context.client.request("POST /skep/v1/volumes/:id/assign", { id: name, query }),
    );
    await report(context, name, begun, flags);
  },
});
