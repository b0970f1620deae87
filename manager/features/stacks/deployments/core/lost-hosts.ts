/** Finds what the loss of a host, or a restart of its engine, has done to a service. Times are on the wall clock. */
import type { RollbackPlan } from "../../../../../shared/docker-api/release.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import { hasPrimaryCheck, primaryOf } from "../../../../../shared/model/primary.js";
import type { Service } from "../../../../../shared/model/service.js";
import {
  hadFullDisk,
  isHostFailure,
  isPlaced,
  isReady,
  type Task,
} from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import type { HostLoss } from "../../../../../shared/records/deployment.js";
import { groupBySlot, type Slot } from "../../../../orchestration/orchestrator/core/slot.js";
import { isUpdateInProgress } from "../../../../orchestration/orchestrator/core/updater/update-settings.js";
import type { StoreView } from "../../../../store/core/view.js";

/** Finds a host that has taken a task from the service since the given time, or without which the service cannot serve. */
export function disturbingHost(
  view: StoreView,
  service: Service,
  losses: readonly HostLoss[],
  sinceMs: number,
): Node | undefined {
  for (const task of view.tasksOfService(service.id)) {
    const node = nodeOf(view, task);
    if (node === undefined) continue;
    if (hostLostUnder(view, task, losses, sinceMs) !== undefined) return node;
    if (task.status.endedUnobserved === true && task.updatedAtMs >= sinceMs) return node;
    if (!isTerminal(task.status.state) && isAbsent(node) && node.updatedAtMs >= sinceMs)
      return node;
  }
  if (servesNewTasks(view, service)) return undefined;
  return disconnectedHost(view, service) ?? awaitedHost(view, service);
}

export function servesNewTasks(view: StoreView, service: Service): boolean {
  return canServe(view, service) && disconnectedHost(view, service) === undefined;
}

/**
 * Finds a disconnected host that runs a task of the service. That task gets connections until the host is down.
 * It cannot answer new tasks, because its host does not learn their addresses.
 */
export function disconnectedHost(view: StoreView, { id }: Service): Node | undefined {
  return runningHosts(view, id).find((node) => node.status.state === "disconnected");
}

/** Adds the hosts that are absent, and the time of each return. @returns undefined if the stored losses are complete */
export function withNewLosses(
  view: StoreView,
  stored: readonly HostLoss[],
): HostLoss[] | undefined {
  const changed = view.nodes().flatMap((node): HostLoss[] => {
    const { id, updatedAtMs } = node;
    const lasting = stored.find((loss) => loss.nodeId === id && loss.returnedAtMs === undefined);
    if (!isAbsent(node)) return lasting ? [{ ...lasting, returnedAtMs: updatedAtMs }] : [];
    return lasting?.atMs === updatedAtMs ? [] : [{ nodeId: id, atMs: updatedAtMs }];
  });
  if (changed.length === 0) return undefined;
  return [
    ...stored.filter((loss) => !changed.some(({ nodeId }) => nodeId === loss.nodeId)),
    ...changed,
  ];
}

/** Finds a host that has returned after the given time, and is said to run a task of the service. */
export function returnedHost(
  view: StoreView,
  { id }: Service,
  losses: readonly HostLoss[],
  sinceMs: number,
): Node | undefined {
  const returned = losses.filter(({ returnedAtMs = -Infinity }) => returnedAtMs > sinceMs);
  return runningHosts(view, id).find((node) => returned.some(({ nodeId }) => nodeId === node.id));
}

function runningHosts(view: StoreView, id: ServiceId): Node[] {
  return view
    .tasksOfService(id)
    .filter((task) => shouldRun(task.desired) && task.status.state === "running")
    .map((task) => nodeOf(view, task))
    .filter((node) => node !== undefined);
}

/** Finds the host of the task, if that was lost while it had the task, and its loss or its return came after the given time. */
export function hostLostUnder(
  view: StoreView,
  task: Task,
  losses: readonly HostLoss[],
  sinceMs: number,
): Node | undefined {
  const loss = losses.find(({ nodeId }) => nodeId === task.nodeId);
  if (loss === undefined || loss.atMs < task.createdAtMs) return undefined;
  if ((loss.returnedAtMs ?? loss.atMs) < sinceMs) return undefined;
  const hadEnded = isTerminal(task.status.state) && task.updatedAtMs < loss.atMs;
  return hadEnded ? undefined : nodeOf(view, task);
}

/** Whether the service has a ready task on a host that is present. The last report of an absent host may be outdated. */
export function canServe(view: StoreView, { id, revision }: Service): boolean {
  if (hasPrimaryCheck(view.revision(id, revision)?.template) && primaryOf(view, id) === undefined)
    return false;
  return view
    .tasksOfService(id)
    .some((task) => shouldRun(task.desired) && isReady(task) && !isAbsent(nodeOf(view, task)));
}

/** Finds an absent host for which a task of the service waits. */
export function awaitedHost(view: StoreView, service: Service): Node | undefined {
  return groupBySlot(view.tasksOfService(service.id))
    .flatMap((slot) => hostsAwaitedBy(view, slot))
    .find(isAbsent);
}

/**
 * Finds the services that a rollback leaves unchanged, and that wait for an absent host. The rollback cannot help
 * them, so it does not wait for them. It does wait for an update that is under way, or a route that moves.
 * @returns the hosts by the names of the services
 */
export function strandedServices(
  view: StoreView,
  { RouteMoves, Services }: Pick<RollbackPlan, "RouteMoves" | "Services">,
): ReadonlyMap<string, Node> {
  const stranded = new Map<string, Node>();
  for (const { Do, Name } of Services) {
    const service = view.serviceByName(Name);
    if (Do !== "keep" || service === undefined || isUpdateInProgress(service.update)) continue;
    const host = awaitedHost(view, service);
    if (host !== undefined && !RouteMoves.some(({ To }) => To === Name)) stranded.set(Name, host);
  }
  return stranded;
}

function hostsAwaitedBy(view: StoreView, { active, past }: Slot): (Node | undefined)[] {
  const unplaced = active.find((task) => !isPlaced(task) && task.nodeId === undefined);
  if (unplaced === undefined) return active.map((task) => nodeOf(view, task));
  const { Placement } = view.revision(unplaced.serviceId, unplaced.revision)?.template ?? {};
  const constraints = parseConstraints(Placement?.Constraints ?? []);
  const allowed = view.nodes().filter((node) => matchesNode(constraints, node));
  if (allowed.every(isAbsent)) return allowed;
  // The other hosts have no room for the task of the lost host, or lack its volumes.
  return past.filter(({ status }) => !isTerminal(status.state)).map((task) => nodeOf(view, task));
}

/** Finds the host that has cut off a task which the restart policy does not replace. */
export function interruptingHost(view: StoreView, service: Service): Node | undefined {
  const last = groupBySlot(currentTasks(view, service))
    .filter(({ active }) => active.length === 0)
    .map(({ past }) => past.at(-1))
    .find((task) => task !== undefined && isCutOff(view, task));
  return last && nodeOf(view, last);
}

/** Finds a host whose full disk has kept the last try of a slot from starting. */
export function fullHost(view: StoreView, service: Service): Node | undefined {
  const last = groupBySlot(currentTasks(view, service))
    .filter(({ active }) => !active.some(isReady))
    .map(({ active, past }) =>
      [...past, ...active].findLast(({ status }) => isTerminal(status.state)),
    )
    .find((task) => task !== undefined && hadFullDisk(task.status));
  return last && nodeOf(view, last);
}

/** A task that nothing replaces is shut down only because it has lost its host. */
function isCutOff(view: StoreView, task: Task): boolean {
  const { endedUnobserved, state } = task.status;
  if (state === "failed") return endedUnobserved === true;
  if (state === "shutdown" || state === "orphaned") return true;
  return !isTerminal(state) && isAbsent(nodeOf(view, task));
}

/** Lists the tasks of the present revision that have crashed, were rejected or are not ready, on a host that worked. */
export function failedTasks(view: StoreView, service: Service): Task[] {
  return currentTasks(view, service).filter((task) => {
    const { notReady, state } = task.status;
    if (state === "failed" || state === "rejected") return !isHostFailure(task.status);
    return notReady !== undefined && shouldRun(task.desired) && !isAbsent(nodeOf(view, task));
  });
}

function currentTasks(view: StoreView, { id, revision }: Service): Task[] {
  return view.tasksOfService(id).filter((task) => task.revision === revision);
}

function nodeOf(view: StoreView, { nodeId }: Task): Node | undefined {
  return nodeId && view.node(nodeId);
}

function isAbsent(node: Node | undefined): boolean {
  return node !== undefined && node.status.state !== "ready";
}
