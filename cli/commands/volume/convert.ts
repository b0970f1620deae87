/** `skep volume convert PATH`: turns a directory of a host into the volume that `skep deploy` then uses. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { YES_FLAG } from "../../confirm.js";
import { PROJECT_FLAGS } from "../../stacks/file-flags.js";

export const convertCommand = defineCommand({
  name: "convert",
  summary: "Turn a directory of a host into a volume of the project in this directory",
  synopsis: "[OPTIONS] PATH",
  arguments: ONE_ARGUMENT,
  flags: { ...PROJECT_FLAGS, ...YES_FLAG },
  async run(context, { flags, args: [path = ""] }) {
    // Help and completion start faster without what reads Compose files.
    const { convertDirectory } = await import("../../stacks/conversion/convert-directory.js");
    await convertDirectory(context, flags, path);
  },
});
