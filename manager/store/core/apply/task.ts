/**
 * Changes of tasks. A task belongs to one revision of its service and is assigned to a node once;
 * its desired state and its observed state only move forward.
 */
import {
  AlreadyExistsError,
  FailedPreconditionError,
} from "../../../../shared/errors/cluster-error.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { isPlaced, type Task, type TaskStatus } from "../../../../shared/model/task.js";
import {
  desiredRank,
  isTerminal,
  mayFollow,
  observedRank,
  shouldRun,
} from "../../../../shared/model/task-state.js";
import type { ChangeOf } from "../change.js";
import type { Draft } from "../draft.js";
import { deleteUnusedNetworks } from "./network.js";
import { existingNetwork, existingNode, existingService, existingTask } from "./preconditions.js";
import { sameContainer, sameStatus } from "./same-status.js";
import { expectRevision, removeOrphanedRevisions } from "./service.js";

export function createTask(draft: Draft, task: Task): void {
  const { state, sequence, atMs } = draft;
  if (state.task(task.id) !== undefined) throw new AlreadyExistsError("task", task.id);
  const service = existingService(state, task.serviceId);
  expectRevision(state, service.id, task.revision);
  const node = task.nodeId === undefined ? undefined : existingNode(state, task.nodeId);
  expectNode(task, task.status);
  const created = copyTask(task);
  // The task shares the id strings of its service and its node, so that each is in memory only
  // once.
  created.serviceId = service.id;
  if (node !== undefined) created.nodeId = node.id;
  created.version = sequence;
  created.createdAtMs = atMs;
  created.updatedAtMs = atMs;
  draft.setTask(task.id, undefined, created);
}

export function allocateTask(draft: Draft, change: ChangeOf<"allocate-task">): void {
  const before = existingTask(draft.state, change.taskId);
  if (before.status.state !== "new" || !shouldRun(before.desired))
    throw new FailedPreconditionError(
      `task ${before.id} is ${before.status.state}, wanted ${before.desired}: it needs no addresses`,
    );
  for (const { networkId } of change.addresses) existingNetwork(draft.state, networkId);
  const after = copyTask(before);
  after.updatedAtMs = draft.atMs;
  after.status = { state: "pending", atMs: draft.atMs, message: change.message };
  if (change.addresses.length > 0) after.addresses = change.addresses;
  draft.setTask(before.id, before, after);
}

export function assignTask(draft: Draft, change: ChangeOf<"assign-task">): void {
  const before = existingTask(draft.state, change.taskId);
  const node = existingNode(draft.state, change.nodeId);
  // A task of a global service is created with its node, and stays pending until the scheduler has
  // accepted that node.
  const elsewhere = before.nodeId !== undefined && before.nodeId !== node.id;
  if (before.status.state !== "pending" || elsewhere || !shouldRun(before.desired))
    throw new FailedPreconditionError(
      `task ${before.id} is ${before.status.state}, wanted ${before.desired}, on node ${before.nodeId ?? "none"}: it cannot be assigned to ${node.id}`,
    );
  const after = copyTask(before);
  after.updatedAtMs = draft.atMs;
  after.nodeId = node.id;
  after.status = { state: "assigned", atMs: draft.atMs, message: change.message };
  if (change.generics !== undefined) after.generics = change.generics;
  draft.setTask(before.id, before, after);
}

export function wantTask(draft: Draft, change: ChangeOf<"want-task">): void {
  const before = existingTask(draft.state, change.taskId);
  if (change.desired === before.desired) return;
  if (desiredRank(change.desired) < desiredRank(before.desired))
    throw new FailedPreconditionError(
      `task ${before.id} is wanted ${before.desired}, which ${change.desired} cannot follow`,
    );
  const after = copyTask(before);
  after.version = draft.sequence;
  after.updatedAtMs = draft.atMs;
  after.desired = change.desired;
  draft.setTask(before.id, before, after);
}

export function observeTask(draft: Draft, change: ChangeOf<"observe-task">): void {
  const before = existingTask(draft.state, change.taskId);
  const { status } = change;
  if (sameStatus(status, before.status)) return;
  expectForward(before, status);
  expectNode(before, status);
  const after = copyTask(before);
  after.updatedAtMs = draft.atMs;
  after.status = status;
  if (status.state === "running") after.ranAtMs ??= status.atMs;
  draft.setTask(before.id, before, after);
  if (isTerminal(status.state)) deleteUnusedNetworks(draft, before);
}

export function removeTask(draft: Draft, id: TaskId): void {
  const task = existingTask(draft.state, id);
  // A task holds its resources while its host may still run it; removing it would free them too
  // early.
  if (isPlaced(task) && !isTerminal(task.status.state))
    throw new FailedPreconditionError(
      `task ${id} is ${task.status.state} on node ${task.nodeId ?? ""}: it cannot be removed before it has ended`,
    );
  draft.setTask(id, task, undefined);
  deleteUnusedNetworks(draft, task);
  removeOrphanedRevisions(draft, task.serviceId);
}

function expectForward(before: Task, status: TaskStatus): void {
  const current = before.status;
  // A state may be reported again with other details, but the container of an ended task cannot change.
  const isAllowed =
    status.state === current.state
      ? !isTerminal(current.state) || sameContainer(status, current)
      : mayFollow(status.state, current.state);
  if (isAllowed) return;
  throw new FailedPreconditionError(
    `task ${before.id} was observed ${current.state}, which ${status.state} cannot follow`,
  );
}

/** From `assigned` until it has ended, a task must have a node. */
function expectNode(task: Task, status: TaskStatus): void {
  const placed = observedRank(status.state) >= observedRank("assigned");
  if (placed && !isTerminal(status.state) && task.nodeId === undefined)
    throw new FailedPreconditionError(`task ${task.id} has no node and cannot be ${status.state}`);
}

/** Every field, also those that this task does not have. */
type TaskFields = { -readonly [Field in keyof Task]-?: Task[Field] | undefined };

/**
 * Makes a copy to change. Its fields are written out because the scheduler is measurably slower
 * with a spread (`npm run bench -- schedule`).
 */
function copyTask(task: Task): { -readonly [Field in keyof Task]: Task[Field] } {
  const copy: TaskFields = {
    id: task.id,
    version: task.version,
    createdAtMs: task.createdAtMs,
    updatedAtMs: task.updatedAtMs,
    serviceId: task.serviceId,
    revision: task.revision,
    slot: task.slot,
    nodeId: task.nodeId,
    desired: task.desired,
    status: task.status,
    ranAtMs: task.ranAtMs,
    restartsAtMs: task.restartsAtMs,
    addresses: task.addresses,
    generics: task.generics,
    relieves: task.relieves,
    replaces: task.replaces,
    run: task.run,
    holdId: task.holdId,
    environment: task.environment,
    inheritedVolumes: task.inheritedVolumes,
    expectedAnswers: task.expectedAnswers,
  };
  return copy as Task;
}
