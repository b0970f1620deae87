/** The history of a task, reconstructed from the store. */
import { nodeAvailability, nodeHostname } from "../../../../shared/model/node.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import { slotKey, tasksOfSlot } from "../../orchestrator/core/slot.js";
import { describeTaskEnd } from "./action-reason.js";

/** The part of the context that needs no clock. */
type StoredService = Pick<ServiceContext, "view" | "service">;

export interface TimelineEntry {
  /** Wall clock (ms); absent if the time was not recorded. */
  readonly atMs?: number;
  readonly message: string;
}

export function taskTimeline(task: Task, context: ServiceContext): readonly TimelineEntry[] {
  const { status, ranAtMs, createdAtMs, nodeId } = task;
  const node = nodeId === undefined ? undefined : context.view.node(nodeId);
  const name = node === undefined ? (nodeId ?? "") : nodeHostname(node);
  const ended = isTerminal(status.state);
  const ran = ranAtMs !== undefined && (ended || ranAtMs !== status.atMs);
  return [
    {
      atMs: createdAtMs,
      message: `created for revision ${task.revision}: ${creationReason(task, context)}`,
    },
    ...(isPlaced(task)
      ? [{ message: `placed on ${name}: ${placementReason(task, context)}` }]
      : []),
    ...(ran ? [{ atMs: ranAtMs, message: "running" }] : []),
    { atMs: status.atMs, message: describeStatus(task) },
    ...(ended ? [] : describeDesiredState(task)),
  ];
}

/** The timeline for a task whose service and revisions were removed. */
export function timelineWithoutService(task: Task): readonly TimelineEntry[] {
  return [
    { atMs: task.createdAtMs, message: `created for revision ${task.revision}` },
    { atMs: task.status.atMs, message: describeStatus(task) },
    ...(isTerminal(task.status.state) ? [] : describeDesiredState(task)),
  ];
}

function describeStatus({ status }: Task): string {
  const { state, message, error, container } = status;
  const detail = error !== undefined && error !== "" ? error : message;
  // The error of a failed task already names its exit code.
  const exitCode = isTerminal(state) && state !== "failed" ? container?.exitCode : undefined;
  const code = exitCode === undefined ? "" : ` (exit code ${exitCode})`;
  return detail === "" || detail === state ? `${state}${code}` : `${state}: ${detail}${code}`;
}

function describeDesiredState({ desired, updatedAtMs }: Task): TimelineEntry[] {
  switch (desired) {
    case "shutdown":
      return [{ atMs: updatedAtMs, message: "shutdown requested" }];
    case "remove":
      return [{ atMs: updatedAtMs, message: "removal requested" }];
    case "ready":
      return [{ message: "waiting to start" }];
    case "running":
    case "complete":
      return [];
  }
}

/** The task that had the slot before; undefined if it is no longer kept. */
export function previousTask(task: Task, view: StoreView): Task | undefined {
  return tasksOfSlot(view, task.serviceId, slotKey(task))
    .filter(({ createdAtMs, run }) => createdAtMs < task.createdAtMs && run === task.run)
    .sort((a, b) => a.createdAtMs - b.createdAtMs)
    .at(-1);
}

export function creationReason(task: Task, context: StoredService): string {
  const before = previousTask(task, context.view);
  const restarts = task.restartsAtMs ?? [];
  if (restarts.at(-1) === task.createdAtMs) {
    const end = before === undefined ? "task ended" : describeTaskEnd(before);
    return `restart ${restarts.length}, previous ${end}`;
  }
  if (task.relieves !== undefined) return "rebalanced to a node with fewer tasks of the service";
  if (before === undefined && task.run !== undefined) return `run ${task.run} of the schedule`;
  if (before === undefined) return "first task in its slot's history";
  if (before.revision !== task.revision) return describeUpdate(task, context);
  return replacementReason(before, context);
}

function describeUpdate({ revision: number }: Task, { view, service }: StoredService): string {
  const target = view.revision(service.id, number)?.rollbackOf;
  return target === undefined ? `update to revision ${number}` : `rollback to revision ${target}`;
}

/** The reason to replace a task of the same revision that did not end by itself. */
function replacementReason(before: Task, { view }: StoredService): string {
  const { nodeId } = before;
  const { state } = before.status;
  if (state === "failed" || state === "rejected") {
    return `previous ${describeTaskEnd(before)}`;
  }
  if (nodeId === undefined) return "the previous task was never scheduled";
  const node = view.node(nodeId);
  if (node === undefined) return `replaces a task on ${nodeId}, which left the cluster`;
  const name = nodeHostname(node);
  if (node.status.state === "down" || state === "orphaned")
    return `replaces a task on ${name}, which was down`;
  if (nodeAvailability(node) === "drain") return `replaces a task on ${name}, which is drained`;
  return `replaces a task on ${name}, which no longer accepted it`;
}

function placementReason(task: Task, { view, service }: ServiceContext): string {
  if (typeof slotKey(task) === "string") return "the service has a task on each node";
  if (task.relieves !== undefined) return "fewer tasks of the service were there";
  const template = view.revision(service.id, task.revision)?.template;
  const labels = (template?.Placement?.Preferences ?? [])
    .map((preference) => preference.Spread?.SpreadDescriptor)
    .filter((label) => label !== undefined);
  const spread = labels.length === 0 ? "" : `spread over ${labels.join(", ")}, then `;
  const packed = view.cluster()?.spec.Orchestration?.PlacementStrategy === "binpack";
  const rest = packed
    ? "most loaded eligible node"
    : "eligible node with the fewest tasks of the service, then the least load";
  return `${spread}${rest}`;
}
