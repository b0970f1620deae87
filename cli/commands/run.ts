/** `skep run`: runs a command once, in a new task with the settings of a service. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { RUN_FLAGS } from "../one-off/run-flags.js";
import { withOwnStatus } from "../operations/attach.js";

export const runCommand = defineCommand({
  name: "run",
  summary: "Run a one-off command with the settings of a service",
  synopsis: "[OPTIONS] SERVICE [COMMAND] [ARG...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: PROJECT_SERVICES,
  flags: RUN_FLAGS,
  flagPosition: "before-arguments",
  async run(given, { flags, args: [service = "", ...words] }) {
    const { oneOffOf } = await import("../one-off/one-off-request.js");
    const { runOneOff } = await import("../one-off/run-one-off.js");
    const command = words[0] === "--" ? words.slice(1) : words;
    const client = given.client.withRetry({ ...given.client.retry, waits: "always" });
    const context = { ...given, client };
    await withOwnStatus(async () => {
      await runOneOff(context, await oneOffOf(context, { command, flags, service }));
    });
  },
});
