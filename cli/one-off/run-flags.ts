/** The flags of `skep run`, which are those of `docker compose run` where a cluster can have them. */
import { BadValueError } from "../errors.js";
import { namesOf } from "../flags/completion-sources.js";
import { type FlagSet, type FlagValues, list, repeatable, single, text } from "../flags/flag.js";
import { parseLabel, parseVariable } from "../flags/key-values.js";
import { toggle } from "../flags/numbers.js";
import { shellWords } from "../flags/shell-words.js";
import { TERMINAL_FLAGS } from "../operations/attach.js";
import { FILE_FLAGS, PROJECT_FLAGS } from "../stacks/file-flags.js";

export const RUN_FLAGS = {
  ...FILE_FLAGS,
  ...TERMINAL_FLAGS,
  build: toggle("Take the service from the Compose file and build it, even if it is deployed"),
  "build-log": toggle("Show the logs of builds and pushes, also if they succeed"),
  "build-on": text("Build with the engine of this node, instead of your own Docker", {
    completion: namesOf("node"),
  }),
  detach: toggle("Print the task's name once it has started, and let it run", { short: "d" }),
  entrypoint: single(
    "command",
    "Replace the entrypoint, and drop the service's command",
    shellWords,
  ),
  env: repeatable("list", "Set environment variables", parseVariable, { short: "e" }),
  "env-from-file": list("Set the environment variables of a file", {
    completion: { kind: "files" },
  }),
  interactive: toggle("Pass standard input on (default true)", { short: "i" }),
  label: repeatable("list", "Set labels of the container", parseLabel, { short: "l" }),
  name: text("Name of the task (default STACK_SERVICE-run-RANDOM)"),
  "no-deps": toggle("Do not require that the service's dependencies are deployed"),
  "project-name": { ...PROJECT_FLAGS["project-name"], parse: parseStackName },
  quiet: toggle("Suppress progress output", { short: "q", aliases: ["quiet-build", "quiet-pull"] }),
  rm: toggle("Remove the task after its end, which always happens"),
  user: text('Username or UID (format: "<name|uid>[:<group|gid>]")', { short: "u" }),
  "with-registry-auth": toggle("Send your registry authentication details to the node"),
  workdir: text("Working directory inside the container", { short: "w" }),
} satisfies FlagSet;

export type RunFlags = FlagValues<typeof RUN_FLAGS>;

/** After `docker compose run`, `-p` publishes a port. */
function parseStackName(input: string): string {
  if (!input.includes(":")) return input;
  throw new BadValueError("it names a stack; reach the ports of the task with `skep port-forward`");
}
