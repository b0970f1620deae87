/** `skep logs`: prints the logs of the project in this folder. */
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import { UsageError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { toggle } from "../flags/numbers.js";
import { deployedStack, selectNamed } from "../stack/deployed-services.js";
import { PROJECT_FLAGS } from "../stack/project-flags.js";
import { LOG_FLAGS, logTargetOf, printLogs } from "./service/logs.js";
import { printEachLog } from "./stack/logs.js";
import { INDEX_FLAG, replicasOf } from "./task-reference.js";

const { details, follow, since, tail, timestamps } = LOG_FLAGS;

export const logsCommand = defineCommand({
  name: "logs",
  summary: "Fetch the logs of the project in this directory",
  synopsis: "[OPTIONS] [SERVICE...]",
  arguments: ANY_ARGUMENTS,
  completion: PROJECT_SERVICES,
  flags: {
    ...PROJECT_FLAGS,
    details,
    follow,
    index: INDEX_FLAG,
    "no-color": toggle("Produce monochrome output, which is the only kind"),
    "no-log-prefix": toggle("Do not begin lines with their task and node"),
    since,
    tail,
    timestamps,
  },
  async run(context, { flags, args }) {
    const { index } = flags;
    if (index !== undefined && args.length !== 1) throw new UsageError("--index needs one service");
    const { name: stack, oneOffs, services } = await deployedStack(context, flags);
    const named =
      args.length === 0 ? services : selectNamed(stack, [...services, ...oneOffs], args);
    await printEachLog(context, named, flags, async (service) => {
      const [task] = index === undefined ? [] : await replicasOf(context.client, service, index);
      const target = {
        ...logTargetOf(service),
        ...(task && ({ kind: "task", id: task.ID } as const)),
        stack,
      };
      // The output of a terminal has no lines that could get a prefix.
      const raw = flags["no-log-prefix"] === true || target.hasTerminal;
      await printLogs(context, target, { ...flags, "no-task-ids": true, raw });
    });
  },
});
