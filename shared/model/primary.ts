/**
 * The primary of a service. Its tasks elect it among themselves; Skep only asks each of them, and picks one
 * if several claim the role.
 */
import type { ServiceSpec } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import type { NodeId, ServiceId } from "./ids.js";
import { isDown, type Node } from "./node.js";
import type { Check, Probe } from "./readiness.js";
import { PRIMARY } from "./settings/table/primary.js";
import type { Task, TaskRole } from "./task.js";
import { shouldRun } from "./task-state.js";

/** The releases that read this format of the state also know primaries. */
export const PRIMARY_FORMAT = 9;

interface TasksAndNodes {
  tasksOfService(id: ServiceId): readonly Task[];
  node(id: NodeId): Node | undefined;
}

/** Returns the primary, or undefined if no task claims the role. Readiness does not matter. */
export function primaryOf(view: TasksAndNodes, serviceId: ServiceId): Task | undefined {
  return claimants(view, serviceId)[0];
}

/** The primary, and then the tasks whose claims it supersedes. */
export function claimants(view: TasksAndNodes, serviceId: ServiceId): Task[] {
  return view
    .tasksOfService(serviceId)
    .filter((task) => task.status.role?.claim === "primary" && isMember(view, task))
    .sort((a, b) => rankOf(b) - rankOf(a) || (a.id < b.id ? -1 : 1));
}

/** `superseded`: it claims the role, and another task has it. */
export function roleOf(
  view: TasksAndNodes,
  task: Task,
): TaskRole["claim"] | "superseded" | undefined {
  const claim = task.status.role?.claim;
  if (claim === undefined || !isMember(view, task)) return undefined;
  const isSuperseded = claim === "primary" && primaryOf(view, task.serviceId)?.id !== task.id;
  return isSuperseded ? "superseded" : claim;
}

/**
 * Ranks the role that an agent reports for a task.
 *
 * - A promoted standby supersedes all claims: a former primary may not know of the election.
 * - A claim keeps its rank, so a primary that was frozen or cut off does not take the role back.
 * - A task that claims the role from its start yields to a primary on a connected node. Some programs start
 *   as a primary until they have found the others.
 */
export function rankedRole(
  view: TasksAndNodes,
  { serviceId, status: { role: before } }: Task,
  { rank: _reported, ...role }: TaskRole,
): TaskRole {
  if (role.claim === "standby") return role;
  if (before?.rank !== undefined) return { ...role, rank: before.rank };
  const { nodeId } = primaryOf(view, serviceId) ?? {};
  if (before === undefined && nodeId && view.node(nodeId)?.status.state === "ready")
    return { ...role, rank: 0 };
  const highest = view
    .tasksOfService(serviceId)
    .reduce((max, task) => Math.max(max, rankOf(task)), 0);
  return { ...role, rank: highest + 1 };
}

/** Compares what agents report, which leaves out the rank. */
export function isSameRole(a: TaskRole | undefined, b: TaskRole | undefined): boolean {
  return a?.claim === b?.claim && a?.detail === b?.detail;
}

export function hasPrimaryCheck(template: TaskSpec | undefined): boolean {
  const labels = template?.ContainerSpec?.Labels;
  return (labels?.[PRIMARY.labels.cmd] ?? labels?.[PRIMARY.labels.port]) !== undefined;
}

/** Lists the secrets of the databases among these services. A database is a service with a primary check. */
export function passwordNames(specs: readonly ServiceSpec[]): string[] {
  return specs
    .filter(({ TaskTemplate }) => hasPrimaryCheck(TaskTemplate))
    .flatMap(({ TaskTemplate }) => TaskTemplate?.ContainerSpec?.Secrets ?? [])
    .map(({ SecretName = "" }) => SecretName);
}

export function primaryCheck({ ContainerSpec }: TaskSpec): Check | undefined {
  const { cmd, interval, path, port, retries, timeout } = PRIMARY.read(ContainerSpec?.Labels);
  const probes: Probe[] = [];
  if (port !== undefined)
    probes.push(
      // A redirect fails the check, because a standby may redirect to the primary.
      path === undefined
        ? { kind: "tcp", port }
        : { kind: "http", port, path, hostHeader: "localhost", failsFrom: 300 },
    );
  if (cmd !== undefined) probes.push({ kind: "command", command: cmd });
  if (probes.length === 0) return undefined;
  return { probes, intervalMs: interval, timeoutMs: timeout, retries };
}

function isMember(view: TasksAndNodes, { desired, nodeId, status }: Task): boolean {
  return status.state === "running" && shouldRun(desired) && !isDown(nodeId && view.node(nodeId));
}

function rankOf({ status }: Task): number {
  return status.role?.rank ?? 0;
}
