/** `skep logs`: prints the logs of the project in this folder. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { filterQuery } from "../flags/filter.js";
import { toggle } from "../flags/numbers.js";
import { cut } from "../flags/parse-line.js";
import { createNameResolver } from "../output/name-resolver.js";
import { shortTaskName } from "../output/short-task-name.js";
import { type DeployedStack, deployedStack, requireNamed } from "../stack/deployed-services.js";
import { PROJECT_FLAGS } from "../stack/project-flags.js";
import { LOG_FLAGS, logTargetOf, printLogs } from "./service/logs.js";
import { printEachLog } from "./stack/logs.js";
import { INDEX_FLAG, replicasOf } from "./task-reference.js";

const { details, follow, since, tail, timestamps } = LOG_FLAGS;

const STARTED_STATES = ["starting", "complete", "failed", "shutdown"];

/** A service, or only one of its tasks. */
type LogSource = Service & { readonly task?: Task };

export const logsCommand = defineCommand({
  name: "logs",
  summary: "Fetch the logs of the project in this directory",
  synopsis: "[OPTIONS] [SERVICE|TASK...]",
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
    if (index !== undefined && (args.length !== 1 || args.some(isTaskName)))
      throw new UsageError("--index needs one service");
    const { client } = context;
    const stack = await deployedStack(context, flags);
    const sources = await findSources(client, stack, args);
    await printEachLog(context, sources, flags, async (source) => {
      const [task] = index === undefined ? [source.task] : await replicasOf(client, source, index);
      const target = {
        ...logTargetOf(source),
        ...(task && ({ kind: "task", id: task.ID } as const)),
        stack: stack.name,
      };
      // The output of a terminal has no lines that could get a prefix.
      const raw = flags["no-log-prefix"] === true || target.hasTerminal;
      await printLogs(context, target, { ...flags, "no-task-ids": true, raw });
    });
  },
});

/** The name of a service has no dot. */
function isTaskName(name: string): boolean {
  return name.includes(".");
}

async function findSources(
  client: Client,
  { name: stack, oneOffs, services }: DeployedStack,
  names: readonly string[],
): Promise<readonly LogSource[]> {
  if (names.length === 0) return services;
  const sources = new Set<LogSource>();
  for (const name of new Set(names)) {
    const [serviceName] = cut(name, ".");
    const service = requireNamed(stack, [...services, ...oneOffs], serviceName);
    if (isTaskName(name)) sources.add({ ...service, task: await findTask(client, service, name) });
    else sources.add(service);
  }
  return [...sources];
}

/** While a replica restarts, the log of its last container says why. @throws UsageError */
async function findTask(client: Client, { ID }: Service, name: string): Promise<Task> {
  const [service] = cut(name, ".");
  const resolver = { ...createNameResolver(client), service: () => Promise.resolve(service) };
  const filters = filterQuery({ service: [ID] });
  const tasks = await client.request("GET /tasks", { query: { filters } });
  const names = await Promise.all(tasks.map((task) => shortTaskName(task, resolver)));
  const newestFirst = tasks
    .filter((_task, index) => names[index] === name)
    .sort((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt));
  const [newest] = newestFirst;
  if (newest === undefined) {
    const others = [...new Set(names)].sort().join(", ") || "none";
    throw new UsageError(`${service} has no task ${name} (it has ${others})`);
  }
  // An undone update leaves a task that is newer than the running task.
  const running = newestFirst.find(({ Status }) => Status.State === "running");
  if (running !== undefined) return running;
  return newestFirst.find(({ Status }) => STARTED_STATES.includes(Status.State)) ?? newest;
}
