/** `skep completion`: prints the completion script for a shell. */
import { defineCommand, ONE_ARGUMENT } from "../command.js";
import { COMPLETION_SCRIPTS, SHELLS } from "../completion-scripts.js";
import { UsageError } from "../errors.js";
import { words } from "../flags/completion-sources.js";

export const completionCommand = defineCommand({
  name: "completion",
  summary: "Print the completion script for a shell: source <(skep completion bash)",
  synopsis: "(bash|zsh|fish)",
  arguments: ONE_ARGUMENT,
  completion: words(...SHELLS),
  flags: {},
  run({ stdout }, { args }) {
    const shell = SHELLS.find((name) => name === args[0]);
    if (shell === undefined) {
      throw new UsageError(`no completion for ${args[0] ?? ""} (supported: bash, zsh, fish)`);
    }
    stdout.write(COMPLETION_SCRIPTS[shell]);
    return Promise.resolve();
  },
});
