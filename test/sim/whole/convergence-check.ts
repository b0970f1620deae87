/**
 * Checks convergence: after the last fault each service soon matches its spec or reports why it
 * cannot, and the engines run exactly the tasks in the store. The expected state is computed
 * independently of the orchestrator.
 */
import { isDeepStrictEqual } from "node:util";

import { CANARY_LABELS } from "../../../shared/model/canary.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import { hasDefaultOrder } from "../../../shared/model/default-order.js";
import type { NetworkAddresses } from "../../../shared/model/network.js";
import type { Node } from "../../../shared/model/node.js";
import { isOneOff } from "../../../shared/model/one-off.js";
import type { Service } from "../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { isNeeded } from "../cluster/minimum-check.js";
import { type CheckContext, newestBySlot, slotName } from "./check-context.js";
import { hasGenericsFor } from "./generic-holdings.js";
import { capacityOf, fitsInto, holdersOn, reservedBy } from "./holdings.js";
import { isLongRunning } from "./images.js";
import { endedForGood, isStable } from "./update-progress.js";

/**
 * The previous task must stop, its address is in cooldown for a minute, and then allocation is
 * retried.
 */
const ADDRESS_RETRY_MS = 90_000;
const ADDRESS_COOLDOWN_MS = 60_000;

/** All deviations from the expected state, one per line. */
export function findDeviations(context: CheckContext): readonly string[] {
  const { view } = context;
  const services = view.services().flatMap((service) => checkService(context, service));
  const left = view.tasks().flatMap((task) => {
    if (shouldRun(task.desired) || isTerminal(task.status.state) || !isPlaced(task)) return [];
    return context.isReachable(task.nodeId) ? [`${task.id} should have stopped`] : [];
  });
  return [
    ...services,
    ...left,
    ...overcommitted(context),
    ...inTheWay(context),
    ...checkHosts(context),
  ];
}

/** Under the default order, no update waits for room that the old task of the slot would free. */
function inTheWay(context: CheckContext): string[] {
  const { view } = context;
  const needsOf = ({ revision, serviceId }: Task): unknown => {
    const { hostPorts, template } = view.revision(serviceId, revision) ?? {};
    return [hostPorts, template?.Placement, template?.Resources];
  };
  return view.services().flatMap(({ frame, id, update }) => {
    if (update?.state !== "updating" || !hasDefaultOrder(frame, "update")) return [];
    const wanted = view.tasksOfService(id).filter(({ desired }) => shouldRun(desired));
    const newest = newestBySlot(context, wanted);
    return wanted.flatMap((old) => {
      const next = newest.get(slotName(old));
      if (next?.status.state !== "pending" || old.status.state !== "running") return [];
      const wouldFit =
        context.isActive(old.nodeId!) && isDeepStrictEqual(needsOf(old), needsOf(next));
      return wouldFit && !isNeeded(view, old) ? [`${next.id} waits for the room of ${old.id}`] : [];
    });
  });
}

/** Overcommitted nodes. Paused nodes keep their tasks, and drained ones are being emptied. */
function overcommitted(context: CheckContext): string[] {
  const { view } = context;
  const full = view.nodes().filter((node) => {
    return !fitsInto(
      capacityOf(node),
      reservedBy(
        view,
        holdersOn(view, node.id).filter((task) => !isNeeded(view, task)),
      ),
    );
  });
  return full.filter(({ id }) => context.isActive(id)).map(({ id }) => `${id} is overcommitted`);
}

function checkHosts(context: CheckContext): string[] {
  return context.workers.flatMap(({ name, engine, hasLeft }) => {
    const running = engine.present().filter((id) => engine.actualState(id).kind === "running");
    if (hasLeft && engine.present().length > 0) return [`${name} has left, and is not empty`];
    return running.flatMap((id) => {
      const task = context.view.task(id);
      const isRight = task !== undefined && shouldRun(task.desired) && task.nodeId === name;
      return isRight ? [] : [`${name} runs ${id}`];
    });
  });
}

function checkService(context: CheckContext, service: Service): string[] {
  if (isOneOff(service.frame)) return [`the one-off task of ${service.id} is not removed`];
  const { Replicated: replicated, Global: global } = service.frame.Mode ?? {};
  const { ReplicatedJob: job } = service.frame.Mode ?? {};
  const tasks = context.view.tasksOfService(service.id);
  const wanted = tasks.filter(({ desired }) => shouldRun(desired));
  const deviations = wanted.flatMap((task) => checkTask(context, service, task));
  deviations.push(...duplicates(context, wanted));
  if (replicated !== undefined) deviations.push(...checkSlots(service, tasks));
  if (job !== undefined) deviations.push(...checkJob(service, wanted));
  if (global !== undefined) deviations.push(...checkGlobal(context, service, tasks));
  return [...deviations, ...checkUpdate(context, service, wanted)];
}

/** Canaries are additional to the replicas. */
function checkSlots(service: Service, tasks: readonly Task[]): string[] {
  const { frame, id, update } = service;
  const held = tasks.filter(({ desired }) => desired !== "remove");
  const count = (some: readonly Task[], wanted: number, what: string): string[] => {
    const { size } = new Set(some.map(slotName));
    return size === wanted ? [] : [`${id} has ${size} ${what} of ${wanted}`];
  };
  const replicas = frame.Mode?.Replicated?.Replicas ?? 1;
  if (update?.canaryFrom === undefined) return count(held, replicas, "slots");
  const wanted = Math.min(replicas, Number(frame.Labels?.[CANARY_LABELS.count]));
  const canaries = held.filter((task) => !isStable(task, service));
  return [...count(held, replicas + wanted, "slots"), ...count(canaries, wanted, "canaries")];
}

/** Start-first, the old task must stop once the new one runs. */
function duplicates(context: CheckContext, wanted: readonly Task[]): string[] {
  const newest = newestBySlot(context, wanted);
  return wanted.flatMap((task) => {
    const other = newest.get(slotName(task));
    if (other === undefined || other === task || other.status.state !== "running") return [];
    return [`${task.id} is at ${slotName(task)} beside ${other.id}, which runs`];
  });
}

function checkTask(context: CheckContext, service: Service, task: Task): string[] {
  const { state } = task.status;
  const { view } = context;
  const template = view.revision(task.serviceId, task.revision)?.template;
  // Tasks of images that do not keep running are always in transition.
  if (!isLongRunning(template?.ContainerSpec?.Image)) return [];
  if (state === "new") return checkNew(context, task);
  if (state === "pending") return checkPending(context, service, task);
  if (isRecord(context, task)) return [];
  if (state !== "running") return [`${task.id} at ${slotName(task)} is ${state}, ${task.desired}`];
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  const mayStay = hasPendingReplacement(context, task) || isNeeded(view, task);
  if (node?.status.state !== "ready" || node.spec.Availability === "drain") {
    if (mayStay) return [];
    return [`${task.id} is on ${node?.id ?? "no node"}`];
  }
  const fits = matchesNode(parseConstraints(template?.Placement?.Constraints ?? []), node);
  if (!fits && context.isActive(node.id) && !mayStay) {
    return [`${task.id} is on ${node.id}, against its constraints`];
  }
  if (!context.runs(task)) return [`${task.id} does not run on ${node.id}`];
  return [];
}

/**
 * A start-first replacement that failed and must not be restarted stays as a record next to the
 * running task.
 */
function isRecord(context: CheckContext, task: Task): boolean {
  if (!endedForGood(context, task)) return false;
  return context.view
    .tasksOfService(task.serviceId)
    .filter(({ desired }) => shouldRun(desired))
    .some((other) => slotName(other) === slotName(task) && other.status.state === "running");
}

/** With start-first, a drained task keeps running while its replacement waits for a node. */
function hasPendingReplacement(context: CheckContext, task: Task): boolean {
  return context.view
    .tasksOfService(task.serviceId)
    .filter(({ id, desired }) => id !== task.id && shouldRun(desired))
    .some((other) => slotName(other) === slotName(task) && other.status.state !== "running");
}

/** The task must report which network is full, and the network must be full. */
function checkNew({ nowMs, tasks: known, view }: CheckContext, task: Task): string[] {
  const { id, status } = task;
  const { error = "" } = status;
  const [, name = "", size] = /^network (\S+) is full: the (\d+) addresses /.exec(error) ?? [];
  const network = view.networkByName(name);
  if (network === undefined) return [`${id} is new, and says of it: ${error}`];
  const isOn = (all: readonly NetworkAddresses[] = []): boolean =>
    all.some(({ networkId }) => networkId === network.id);
  const tasks = [...known.values()].filter(
    ({ endedMs = nowMs }) => nowMs - endedMs < ADDRESS_COOLDOWN_MS,
  );
  const holders =
    tasks.filter(({ task: { addresses } }) => isOn(addresses)).length +
    view
      .services()
      .flatMap(({ endpoint }) => [endpoint?.vips, endpoint?.primaryVips])
      .filter(isOn).length;
  // Each node has an address on the network, or may need one.
  const nodes = view.nodes().length;
  const madeMs = known.get(id)?.createdMs ?? 0;
  if (/released within the last minute/.test(error) && nowMs - madeMs <= ADDRESS_RETRY_MS)
    return [];
  return holders + nodes >= Number(size) ? [] : [`${id} is new: ${error}`];
}

/** The task must report why no node is suitable, and there must be none. */
function checkPending(context: CheckContext, service: Service, task: Task): string[] {
  const { error } = task.status;
  if (error === undefined) return [`${task.id} waits for a node, and does not say why`];
  if (task.nodeId !== undefined) return [];
  const fit = context.view.nodes().find((node) => couldRun(context, task, node));
  if (fit === undefined) return [];
  return [`${task.id} of ${service.id} waits, and ${fit.id} would do: ${error}`];
}

function couldRun(context: CheckContext, task: Task, node: Node): boolean {
  const { view } = context;
  const revision = view.revision(task.serviceId, task.revision);
  const { Placement: placement } = revision?.template ?? {};
  if (!context.isActive(node.id)) return false;
  if (!matchesNode(parseConstraints(placement?.Constraints ?? []), node)) return false;
  const holders = holdersOn(view, node.id);
  const most = placement?.MaxReplicas ?? 0;
  const own = holders.filter(({ serviceId, desired }) => {
    return serviceId === task.serviceId && shouldRun(desired);
  });
  if (most > 0 && own.length >= most) return false;
  const ports = new Set((revision?.hostPorts ?? []).map(({ PublishedPort: port }) => port));
  const isTaken = holders
    .flatMap((other) => view.revision(other.serviceId, other.revision)?.hostPorts ?? [])
    .some(({ PublishedPort: port }) => ports.has(port));
  if (isTaken || !hasGenericsFor(view, node, revision?.template ?? {})) return false;
  return fitsInto(capacityOf(node), reservedBy(view, [...holders, task]));
}

function checkGlobal(context: CheckContext, service: Service, tasks: readonly Task[]): string[] {
  const { view } = context;
  const template = view.revision(service.id, service.revision)?.template;
  const constraints = parseConstraints(template?.Placement?.Constraints ?? []);
  return view.nodes().flatMap((node) => {
    const here = tasks.filter(({ nodeId, desired }) => nodeId === node.id && desired !== "remove");
    const wanted = here.filter(({ desired }) => shouldRun(desired));
    const fits = matchesNode(constraints, node);
    if (context.isActive(node.id) && fits && here.length === 0) {
      return [`${service.id} is not on ${node.id}`];
    }
    const isExcluded = node.spec.Availability === "drain" || !fits;
    return isExcluded && wanted.some((task) => !isNeeded(view, task))
      ? [`${service.id} is on ${node.id}`]
      : [];
  });
}

function checkJob(service: Service, wanted: readonly Task[]): string[] {
  const { MaxConcurrent: concurrent = 1, TotalCompletions: total = 1 } =
    service.frame.Mode?.ReplicatedJob ?? {};
  const open = wanted.filter(({ status }) => !isTerminal(status.state));
  if (open.length > concurrent) return [`${service.id} has ${open.length} tasks at once`];
  const done = wanted.filter(({ status }) => status.state === "complete");
  return done.length > total && open.length > 0 ? [`${service.id} has done enough`] : [];
}

/** If all tasks could run, none may be outdated and the update must be completed. */
function checkUpdate(context: CheckContext, service: Service, wanted: readonly Task[]): string[] {
  const { view } = context;
  const { state = "completed" } = service.update ?? {};
  if (state.endsWith("paused") || service.frame.UpdateConfig === undefined) return [];
  const current = view.revision(service.id, service.revision);
  if (!isLongRunning(current?.template.ContainerSpec?.Image)) return [];
  const isBlocked = wanted.some((task) => {
    const onTheWay = task.status.state !== "running";
    const resting = task.slot === 0 && !context.isActive(task.nodeId!);
    return onTheWay || resting;
  });
  if (isBlocked) return [];
  const old = [...newestBySlot(context, wanted).values()].filter((task) => {
    return !context.isCurrent(task) && !isStable(task, service);
  });
  if (old.length > 0 && old.every((task) => isNeeded(view, task))) return [];
  if (old.length > 0) return [`${service.id} still has ${old.map(({ id }) => id).join()}`];
  if (service.update?.canaryFrom !== undefined) return [];
  return state.endsWith("completed") ? [] : [`the update of ${service.id} is ${state}`];
}
