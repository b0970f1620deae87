/** `skep logs`: prints the logs of the project in this folder. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import { shortName } from "../../shared/model/stack.js";
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { filterQuery } from "../flags/filter.js";
import { toggle } from "../flags/numbers.js";
import { cut } from "../flags/parse-line.js";
import { createNameResolver } from "../output/name-resolver.js";
import { LOG_FLAGS, type LogTarget, logTargetOf, printLogs } from "../output/print-logs.js";
import { shortTaskName } from "../output/short-task-name.js";
import {
  type DeployedStack,
  deployedStack,
  findNamed,
  requireNamed,
} from "../stacks/deployed-services.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";
import { scopedName } from "../stacks/specs/stack-names.js";
import { findForgotten } from "./service/logs.js";
import { printEachLog } from "./stack/logs.js";
import { INDEX_FLAG, replicasOf } from "./task-reference.js";

const { details, follow, grep, since, tail, timestamps, until } = LOG_FLAGS;

const STARTED_STATES = ["starting", "complete", "failed", "shutdown"];

type NamedTarget = LogTarget & { readonly name: string };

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
    grep,
    index: INDEX_FLAG,
    "no-color": toggle("Produce monochrome output, which is the only kind"),
    "no-log-prefix": toggle("Do not begin lines with their task and node"),
    since,
    tail,
    timestamps,
    until,
  },
  async run(context, { flags, args }) {
    const { index } = flags;
    if (index !== undefined && (args.length !== 1 || args.some(isTaskName)))
      throw new UsageError("--index needs one service");
    const stack = await deployedStack(context, flags);
    const names =
      args.length > 0 ? args : stack.services.map(({ Spec }) => shortName(stack.name, Spec.Name));
    const targets = new Map<string, NamedTarget>();
    for (const name of names) {
      const target = await findTarget(context, stack, name, index);
      targets.set(target.id, { ...target, stack: stack.name });
    }
    const logs = [...targets.values()].map((target) => {
      // The output of a terminal has no lines that could get a prefix.
      const raw = flags["no-log-prefix"] === true || target.hasTerminal;
      return {
        name: target.name,
        print: () => printLogs(context, target, { ...flags, "no-task-ids": true, raw }),
      };
    });
    await printEachLog(context, logs, flags);
  },
});

/** The name of a service has no dot. */
function isTaskName(name: string): boolean {
  return name.includes(".");
}

async function findTarget(
  context: CommandContext,
  { name: stack, oneOffs, services }: DeployedStack,
  name: string,
  index: number | undefined,
): Promise<NamedTarget> {
  const all = [...services, ...oneOffs];
  const isWholeService = index === undefined && !isTaskName(name);
  if (isWholeService && findNamed(stack, all, name) === undefined) {
    // An earlier release may have had the service.
    const removed = await findForgotten(context, scopedName(stack, name));
    if (removed !== undefined) return { ...removed, name: removed.id };
  }
  const [serviceName] = cut(name, ".");
  const service = requireNamed(stack, all, serviceName);
  const target = { ...logTargetOf(service), name: service.Spec.Name ?? "" };
  if (isWholeService) return target;
  const { client } = context;
  const [task] =
    index === undefined
      ? [await findTask(client, service, name)]
      : await replicasOf(client, service, index);
  return { ...target, ...(task && { kind: "replica", id: task.ID }) };
}

/**
 * Finds the task of a replica: the running task, or else the last that started. The choice matters
 * because a manager of 0.4.0 shows only the log of this task.
 * @throws UsageError
 */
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
