/** `skep volume restore VOLUME FILE`: creates a volume with the content of a backup. */
import { printable } from "../../../shared/printable-text.js";
import { VOLUME_ARCHIVE_TYPE } from "../../../shared/tar/volume-archive.js";
import { defineCommand } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { inputFile } from "../../file-streams.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, text } from "../../flags/flag.js";
import { VOLUME_AND_FILE } from "./volume-arguments.js";

const FLAGS = {
  ...YES_FLAG,
  node: text("Node for the volume (default: the node of this host)", {
    completion: namesOf("node"),
  }),
} satisfies FlagSet;

export const restoreCommand = defineCommand({
  name: "restore",
  summary: "Create a volume with the content of a backup",
  synopsis: "[OPTIONS] VOLUME FILE|-",
  arguments: VOLUME_AND_FILE,
  completion: {
    kind: "positions",
    sources: [{ kind: "names", of: "volume", mayBeNew: true }, { kind: "files" }],
  },
  flags: FLAGS,
  async run(context, { flags, args: [name = "", file = ""] }) {
    const { client, stderr, stdout } = context;
    using input = await inputFile(context, file);
    if (shouldConfirm(context, flags)) await confirmReplacement(context, name);
    const { Hostname, Warnings = [] } = await client.request("POST /skep/v1/volumes/:id/content", {
      id: name,
      query: { node: flags.node },
      upload: { type: VOLUME_ARCHIVE_TYPE, content: input.content },
    });
    printLine(stdout, `volume ${name} created on ${Hostname}`);
    for (const warning of Warnings) printLine(stderr, warning);
  },
});

async function confirmReplacement(context: CommandContext, name: string): Promise<void> {
  const copies = await context.client.request("GET /skep/v1/volumes");
  const hosts = copies.filter(({ Name }) => Name === name).map(({ Hostname }) => Hostname);
  if (hosts.length === 0) return;
  await confirm(
    context,
    printable(
      `Volume ${name} exists on ${hosts.join(", ")}. Tasks that start from now on may get the archive's content instead, and the present copy is kept. Continue?`,
    ),
    "nothing was restored",
  );
}
