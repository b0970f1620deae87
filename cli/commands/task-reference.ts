/**
 * Resolves the task that a command such as `skep exec` or `skep cp` is given. Users may also name a
 * service, by its full name or by its short name in the current project, which is the stack of the
 * current folder. If a service has a primary, as a replicated database does, that task is preferred.
 */
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError, UsageError } from "../errors.js";
import { filterQuery } from "../flags/filter.js";
import type { FlagSet, FlagValues } from "../flags/flag.js";
import { uint } from "../flags/numbers.js";
import { unless } from "../optional-answer.js";
import { deployedStack, selectNamed } from "../stacks/deployed-services.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";
import { impliedStack } from "../stacks/short-names.js";
import { scopedName } from "../stacks/specs/stack-names.js";
import { ofStack } from "../stacks/stack-objects.js";

/** The message about a service with several tasks names this many of them. */
const TASKS_SHOWN = 5;

export const INDEX_FLAG = uint("Number of the replica, if the service has several");
export const REPLICA_FLAGS = { ...PROJECT_FLAGS, index: INDEX_FLAG } satisfies FlagSet;

/**
 * Finds the ids of the tasks that `web` or `web.2` means in the current project, with a primary
 * first. Without one of the flags, a service or a container that has this full name takes precedence.
 * @returns undefined if the reference means something else
 * @throws UsageError
 */
export async function projectTasks(
  context: CommandContext,
  reference: string,
  flags: FlagValues<typeof REPLICA_FLAGS>,
): Promise<string[] | undefined> {
  const [, name = reference, slot] = /^(.+)\.(\d+)$/.exec(reference) ?? [];
  let service: Service | undefined;
  if (Object.keys(REPLICA_FLAGS).some((flag) => flag in flags)) {
    const { name: stack, oneOffs, services } = await deployedStack(context, flags);
    [service] = selectNamed(stack, [...services, ...oneOffs], [name]);
  } else service = await impliedService(context, name, reference);
  const index = slot === undefined ? flags.index : Number(slot);
  const tasks = service && (await replicasOf(context.client, service, index));
  if (tasks === undefined) return undefined;
  return [...tasks.filter(isPrimary), ...tasks.filter((task) => !isPrimary(task))].map(
    ({ ID }) => ID,
  );
}

/**
 * Finds the service with this short name in the current project.
 * @param name the reference without the number of a replica
 * @returns undefined if there is no project, or if the reference means a container or another service
 */
async function impliedService(
  context: CommandContext,
  name: string,
  reference: string,
): Promise<Service | undefined> {
  const { client, stderr } = context;
  const stack = await impliedStack(context);
  if (stack === undefined) return undefined;
  const own = scopedName(stack, name);
  const service = await serviceNamed(client, own);
  if (service === undefined) {
    if (!(await namesNothing(client, name, reference))) return undefined;
    const services =
      (await unless("refused", client.request("GET /services", ofStack(stack)))) ?? [];
    // `selectNamed` throws an error that lists the services of the stack.
    return services.length === 0 ? undefined : selectNamed(stack, services, [name])[0];
  }
  // The engine also takes `db` for the beginning of an id.
  const local = await unless(
    "refused",
    client.request("GET /containers/:id/json", { id: reference }),
  );
  if (local?.Name !== `/${reference}` && (await serviceNamed(client, name)) === undefined)
    return service;
  printLine(
    stderr,
    `Using ${reference}, which is not of this project: for ${own}, add -p ${stack}`,
  );
  return undefined;
}

/** Whether the reference is certain to mean no task, no service and no container. */
async function namesNothing(client: Client, name: string, reference: string): Promise<boolean> {
  if (name.includes(".") || (await serviceNamed(client, name)) !== undefined) return false;
  return await client.request("GET /containers/:id/json", { id: reference }).then(
    () => false,
    (error: unknown) => error instanceof DaemonResponseError && error.code === "not-found",
  );
}

/**
 * @param index a slot, or a position from 1 among the tasks of a service that is not replicated
 * @throws UsageError if no such task has started
 */
export async function replicasOf(
  client: Client,
  service: Service,
  index: number | undefined,
): Promise<Task[]> {
  const tasks = await startedTasks(client, service);
  const isByPosition = service.Spec.Mode?.Replicated === undefined;
  const chosen = tasks.filter(
    ({ Slot }, at) => index === undefined || index === (isByPosition ? at + 1 : Slot),
  );
  if (chosen.length > 0) return chosen;
  const { Name: name = "" } = service.Spec;
  throw new UsageError(
    tasks.length > 0
      ? `service ${name} has no running replica ${String(index)}`
      : `service ${name} has no running task: \`skep ps\` says why, and \`skep run\` starts one for a command`,
  );
}

/**
 * Turns the name of a service into the id of its task, and leaves any other reference as it is. A
 * container on the daemon's own host takes precedence over a service of the same name.
 * @returns the `:id` for the API's `/containers/:id/…` requests
 * @throws UsageError if the service has no running task, or several tasks and no primary
 */
export async function containerReference(client: Client, reference: string): Promise<string> {
  const tasks = await runningTasks(client, reference);
  if (tasks === undefined) return reference;
  const local = client.request("GET /containers/:id/json", { id: reference });
  if ((await unless("refused", local)) !== undefined) return reference;
  const [only, ...others] = tasks.some(isPrimary) ? tasks.filter(isPrimary) : tasks;
  if (only === undefined) throw new UsageError(`service ${reference} has no running task`);
  if (others.length === 0) return only.ID;
  const names = tasks.map(({ ID, Slot }) => (Slot === undefined ? ID : `${reference}.${Slot}`));
  const shown = [...names.slice(0, TASKS_SHOWN), ...(names.length > TASKS_SHOWN ? ["…"] : [])];
  throw new UsageError(
    `service ${reference} has ${names.length} tasks: name one of ${shown.join(", ")}`,
  );
}

/**
 * Lists the running tasks by slot, or else the starting tasks.
 * @returns undefined if no service has this name, or if the host is not a manager
 */
export async function runningTasks(client: Client, name: string): Promise<Task[] | undefined> {
  const service = await serviceNamed(client, name);
  if (service === undefined) return undefined;
  const started = await startedTasks(client, service);
  const running = started.filter(isRunning);
  return running.length > 0 ? running : started;
}

/**
 * Lists the tasks that have a container, by slot. Tasks that are not healthy or ready yet come
 * last.
 */
export async function startedTasks(client: Client, { ID }: Service): Promise<Task[]> {
  const query = { filters: filterQuery({ service: [ID] }) };
  const isStarting = ({ Status }: Task): boolean =>
    Status.State === "starting" && Status.ContainerStatus !== undefined;
  const tasks = (await client.request("GET /tasks", { query }))
    .filter(({ Status }) => Status.NodeDown !== true)
    .filter(({ DesiredState: desired }) => desired === "running" || desired === "complete")
    .sort((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0));
  return [...tasks.filter(isRunning), ...tasks.filter(isStarting)];
}

function isRunning({ Status }: Task): boolean {
  return Status.State === "running";
}

function isPrimary({ Status }: Task): boolean {
  return Status.Role === "primary";
}

async function serviceNamed(client: Client, name: string): Promise<Service | undefined> {
  // Only the names of tasks have a dot.
  if (name.includes(".")) return undefined;
  const service = await unless("refused", client.request("GET /services/:id", { id: name }));
  return service?.Spec.Name === name || service?.ID === name ? service : undefined;
}
