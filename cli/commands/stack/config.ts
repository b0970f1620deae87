/** `skep stack config`: prints the merged Compose files with all variables replaced. */
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { toggle } from "../../flags/numbers.js";
import { FILE_FLAGS } from "../../stacks/file-flags.js";

export const configCommand = defineCommand({
  name: "config",
  summary: "Output the final Compose file, after merging files and replacing variables",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: {
    ...FILE_FLAGS,
    "skip-interpolation": toggle("Skip interpolation and output only merged config"),
  },
  async run(context, { flags }) {
    const { readProject } = await import("../../stacks/read-project.js");
    const { printYaml } = await import("../../stacks/print-yaml.js");
    const interpolation =
      flags["skip-interpolation"] === true ? "keep-variables" : "replace-variables";
    const { root } = readProject(context, flags, {
      stackName: undefined,
      interpolation,
      dialect: "stack",
    });
    context.stdout.write(printYaml(root));
  },
});
