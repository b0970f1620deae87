/**
 * Translates actions into changes of the store. A plan may be split over several commands, with
 * other commands in between: each action is checked against the current view, and skipped if it no
 * longer fits. The next plan covers what was skipped.
 */
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { lastRunNumber } from "../../../../shared/model/schedule.js";
import type { Service, UpdateProgress } from "../../../../shared/model/service.js";
import { isPlaced, type Task, type TaskStatus } from "../../../../shared/model/task.js";
import {
  desiredRank,
  type DesiredState,
  isTerminal,
  shouldRun,
} from "../../../../shared/model/task-state.js";
import { withKeptScale } from "../../../../shared/settings/core/replica-range.js";
import { needsAddresses } from "../../../allocation/core/revision-networks.js";
import { volumesToInherit } from "../../../scheduling/volumes/core/inherited-volumes.js";
import type { Change } from "../../../store/core/change.js";
import { missingFiles } from "../../../store/core/missing-files.js";
import { NO_SLOT } from "../../../store/core/slot-index.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { absenceChanges } from "./absent-tasks.js";
import type { Action, NewTask } from "./action.js";
import { addressEnvironment } from "./address-environment.js";
import { expectedAnswersOf } from "./expected-answers.js";
import { isHeldByDeployment } from "./held-starts.js";
import { placeOfTask } from "./place-of-task.js";
import { runsOnceChanges } from "./runs-once.js";
import { hasStopped, type SlotKey, slotKey, tasksOfSlot } from "./slot.js";
import { restoreRevision } from "./updater/restore-revision.js";
import { planServiceCredential } from "./updater/service-credential.js";

export interface CommandContext {
  readonly serviceId: ServiceId;
  /** Wall clock of the command (ms). */
  readonly atMs: number;
  readonly newTaskId: () => TaskId;
}

/** @returns no changes if the action no longer fits the view */
export function actionChanges(view: StoreView, action: Action, context: CommandContext): Change[] {
  const { serviceId } = context;
  switch (action.kind) {
    case "create-task":
      if (activeTasks(view, serviceId, action.task).length > 0) return [];
      if (!nodeExists(view, action.task.slot)) return [];
      return [create(view, withInheritance(view, serviceId, action.task), context)];
    case "replace-task": {
      const old = view.task(action.taskId);
      if (old === undefined || !shouldRun(old.desired)) return [];
      if (!nodeExists(view, action.successor.move?.to ?? action.successor.slot)) return [];
      const successor = startsBesideOthers(view, action, old)
        ? action.successor
        : withInheritance(view, serviceId, action.successor);
      const created = create(view, { ...successor, run: old.run }, context, old);
      const stopsNow = action.order === "stop-first" && action.successor.replaces !== old.id;
      if (stopsNow) return [stop(old, "shutdown"), created];
      return activeTasks(view, serviceId, { slot: slotKey(old), run: old.run }).length === 1
        ? [created]
        : [];
    }
    case "hand-over":
      return handOver(view.task(action.taskId), view.task(action.successorId));
    case "start-task":
      return advance(view.task(action.taskId), action.goal, setDesired);
    case "stop-task":
      return advance(view.task(action.taskId), "shutdown", stop);
    case "remove-task":
      return advance(view.task(action.taskId), "remove", stop);
    case "forget-task":
      return forget(view.task(action.taskId));
    case "observe-rebalance": {
      const { kind, basis, rebalance } = action;
      if (view.service(serviceId)?.rebalance?.startedAtMs !== basis) return [];
      return view.service(serviceId) === undefined ? [] : [{ kind, serviceId, rebalance }];
    }
    case "observe-schedule": {
      const { basis, ...change } = action;
      const service = view.service(serviceId);
      return service && lastRunNumber(service.schedule?.runs) === basis
        ? [{ ...change, serviceId }]
        : [];
    }
    case "observe-absences":
      return absenceChanges(view, serviceId, action, context.atMs);
    case "observe-runs-once":
      return runsOnceChanges(view, serviceId, action.facts);
    case "fail-one-off":
      return failOneOff(view, serviceId, action.reason);
    case "remove-one-off":
      return removeOneOff(view, serviceId);
    case "observe-update":
    case "roll-back": {
      const service = view.service(serviceId);
      return service?.version === action.basis
        ? updateServiceChanges(view, service, action, context)
        : [];
    }
  }
}

function failOneOff(view: StoreView, serviceId: ServiceId, failure: string): Change[] {
  const record = findRecord(view, "one-off", serviceId);
  if (record === undefined) return [];
  const facts = { ...record.facts, failure };
  return [{ kind: "put-record", storedRecord: { ...record, facts, version: view.sequence + 1 } }];
}

function removeOneOff(view: StoreView, serviceId: ServiceId): Change[] {
  const record = findRecord(view, "one-off", serviceId);
  if (record === undefined) return [];
  const removal = { kind: "remove-record", recordId: record.id } as const;
  return view.service(serviceId) ? [removal, { kind: "remove-service", serviceId }] : [removal];
}

function handOver(old: Task | undefined, successor: Task | undefined): Change[] {
  if (old?.nodeId === undefined || !shouldRun(old.desired) || hasStopped(old)) return [];
  if (successor?.status.state !== "pending") return [];
  const { generics, nodeId } = old;
  const message = "keeps the place of the stopped task";
  return [
    { kind: "assign-task", taskId: successor.id, nodeId, message, ...(generics && { generics }) },
    setDesired(old, "shutdown"),
  ];
}

function updateServiceChanges(
  view: StoreView,
  service: Service,
  { kind, update, basis }: Extract<Action, { readonly update: UpdateProgress }>,
  { atMs }: CommandContext,
): Change[] {
  const { id: serviceId, previous } = service;
  if (kind === "observe-update") return [{ kind, serviceId, expectedVersion: basis, update }];
  const template = previous && view.revision(serviceId, previous.revision)?.template;
  if (previous === undefined || missingFiles(view, template ?? {}) !== undefined) return [];
  return [
    {
      kind: "update-service",
      serviceId,
      expectedVersion: basis,
      frame: withKeptScale(previous.frame, service.frame),
      ...restoreRevision(view, service, previous.revision, { createdAtMs: atMs }),
      update,
    },
    ...planServiceCredential(view, serviceId, "previous"),
  ];
}

/** In a global service the slot is a node, which may have left the cluster. */
function nodeExists(view: StoreView, slot: SlotKey): boolean {
  return typeof slot === "number" || view.node(slot) !== undefined;
}

function activeTasks(
  view: StoreView,
  serviceId: ServiceId,
  { run, slot }: Pick<NewTask, "run" | "slot">,
): readonly Task[] {
  return tasksOfSlot(view, serviceId, slot).filter(
    (task) => shouldRun(task.desired) && task.run === run,
  );
}

function advance<Desired extends DesiredState>(
  task: Task | undefined,
  desired: Desired,
  change: (task: Task, desired: Desired) => Change,
): Change[] {
  if (task === undefined || desiredRank(task.desired) >= desiredRank(desired)) return [];
  return [change(task, desired)];
}

function setDesired(task: Task, desired: DesiredState): Change {
  return { kind: "want-task", taskId: task.id, desired };
}

/**
 * A task that was never placed has nothing to stop and no history worth keeping: it is deleted at
 * once.
 */
function stop(task: Task, desired: "shutdown" | "remove"): Change {
  const neverPlaced = !isPlaced(task) && !isTerminal(task.status.state);
  return neverPlaced ? { kind: "remove-task", taskId: task.id } : setDesired(task, desired);
}

function forget(task: Task | undefined): Change[] {
  if (task === undefined || shouldRun(task.desired) || !hasStopped(task)) return [];
  return [{ kind: "remove-task", taskId: task.id }];
}

/**
 * Whether the successor starts while another task of its slot still runs. That also happens when a
 * failed start-first successor is replaced stop-first, because the slot's old task runs on.
 */
function startsBesideOthers(
  view: StoreView,
  { order, successor }: Extract<Action, { kind: "replace-task" }>,
  old: Task,
): boolean {
  if (successor.replaces !== undefined || successor.hold !== undefined) return false;
  if (order === "start-first") return true;
  const active = activeTasks(view, old.serviceId, { slot: slotKey(old), run: old.run });
  return active.some((task) => task.id !== old.id && !hasStopped(task));
}

function withInheritance(view: StoreView, serviceId: ServiceId, task: NewTask): NewTask {
  const service = view.service(serviceId);
  const inheritedVolumes = service ? volumesToInherit(view, service, task.slot, task.revision) : [];
  return inheritedVolumes.length === 0 ? task : { ...task, inheritedVolumes };
}

function create(
  view: StoreView,
  task: NewTask,
  { serviceId, atMs, newTaskId }: CommandContext,
  predecessor?: Task,
): Change {
  const { earlierMs, counts } = task.restarts;
  const restartsAtMs = counts === "now" ? [...earlierMs, atMs] : earlierMs;
  const expectedAnswers = expectedAnswersOf(
    view,
    view.service(serviceId),
    task.revision,
    predecessor,
  );
  return {
    kind: "create-task",
    task: {
      id: newTaskId(),
      version: 0,
      createdAtMs: atMs,
      updatedAtMs: atMs,
      serviceId,
      revision: task.revision,
      desired: isHeldByDeployment(view, view.service(serviceId)) ? "ready" : task.desired,
      status: initialStatus(view, serviceId, task.revision, atMs),
      ...placementOf(view, { serviceId, atMs }, task),
      ...(task.replaces !== undefined && { replaces: task.replaces }),
      ...(task.inheritedVolumes && { inheritedVolumes: task.inheritedVolumes }),
      ...(restartsAtMs.length === 0 ? {} : { restartsAtMs }),
      ...(expectedAnswers && { expectedAnswers }),
      ...(task.run !== undefined && { run: task.run, ...addressEnvironment(view, serviceId) }),
    },
  };
}

/** A task that needs no addresses skips the allocator and goes straight to the scheduler. */
function initialStatus(
  view: StoreView,
  serviceId: ServiceId,
  number: number,
  atMs: number,
): TaskStatus {
  const revision = view.revision(serviceId, number);
  return revision !== undefined && needsAddresses(view, revision)
    ? { state: "new", atMs, message: "created" }
    : { state: "pending", atMs, message: "pending task scheduling" };
}

function placementOf(
  view: StoreView,
  { atMs, serviceId }: Omit<CommandContext, "newTaskId">,
  task: NewTask,
): Pick<Task, "slot" | "nodeId" | "relieves" | "holdId"> & Partial<Pick<Task, "status">> {
  const { hold, move, slot } = task;
  if (hold !== undefined) return { slot: typeof slot === "number" ? slot : NO_SLOT, ...hold };
  const own = typeof slot === "number" ? { slot } : { slot: NO_SLOT, nodeId: slot };
  if (move !== undefined) return { ...own, nodeId: move.to, relieves: move.from };
  const service = view.service(serviceId);
  const { nodeId, wait } = service === undefined ? {} : placeOfTask(view, service, task);
  if (wait === undefined) return nodeId === undefined ? own : { ...own, nodeId };
  const message = "waiting for its volumes";
  return { ...own, status: { state: "new", heldBack: true, atMs, message, error: wait.reason } };
}
