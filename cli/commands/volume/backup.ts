/** `skep volume backup VOLUME FILE`: writes the content of a volume to a file. */
import { checkedArchive } from "../../../shared/tar/volume-archive.js";
import { defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { outputFile } from "../../file-streams.js";
import { COPY_FLAG, NODE_FLAG, VOLUME_AND_FILE } from "./volume-arguments.js";

export const backupCommand = defineCommand({
  name: "backup",
  summary: "Write the content of a volume to a tar file",
  synopsis: "[OPTIONS] VOLUME FILE|-",
  arguments: VOLUME_AND_FILE,
  completion: {
    kind: "positions",
    sources: [{ kind: "names", of: "volume" }, { kind: "files" }],
  },
  flags: { ...COPY_FLAG, ...NODE_FLAG },
  async run(context, { flags, args: [name = "", file = ""] }) {
    if (flags.copy !== undefined)
      await explainMissingVolumeRoute(
        "read a copy by its id",
        context.client.request("GET /skep/v1/volumes/:id", { id: name }),
      );
    const output = await outputFile(context, file);
    const { content } = await context.client.download("GET /skep/v1/volumes/:id/content", {
      id: name,
      query: { copy: flags.copy, node: flags.node },
    });
    await output.write(checkedArchive(content));
    printLine(
      context.stderr,
      "The archive lacks ACLs and most extended attributes. `skep volume move` and `skep backup` keep them.",
    );
  },
});
