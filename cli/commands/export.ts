/** `skep export`: writes the services of the swarm as stack files for Docker Swarm. */
import { defineCommand, NO_ARGUMENTS } from "../command.js";
import { namesOf } from "../flags/completion-sources.js";
import { type FlagSet, list, text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";

const FLAGS = {
  digests: toggle("Write images with the digests that run now"),
  force: toggle("Replace files that exist and differ"),
  output: text('Directory for the files (default "skep-export")', {
    short: "o",
    completion: { kind: "files" },
  }),
  stack: list("Only export this stack", { completion: namesOf("stack") }),
} satisfies FlagSet;

export const exportCommand = defineCommand({
  name: "export",
  summary: "Write stack files that Docker Swarm deploys",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run(context, { flags }) {
    const { writeExport } = await import("../migration/export/write-export.js");
    await writeExport(context, {
      stacks: flags.stack ?? [],
      digests: flags.digests === true ? "kept" : "removed",
      folder: flags.output ?? "skep-export",
      existing: flags.force === true ? "replaced" : "refused",
    });
  },
});
