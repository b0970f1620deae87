/**
 * Checks the restart policy against the committed changes: a task is restarted only if its
 * condition and attempts allow it, and not before its delay and back-off; and a task that has
 * nothing to wait for is started.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { findRecord } from "../../../manager/store/records/core/read-records.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { type Check, type CheckContext, slotName } from "./check-context.js";

const NS_PER_MS = 1e6;
/** Restarts without back-off, the first back-off, and its limit. */
const FREE_RESTARTS = 5;
const BACK_OFF_FIRST_MS = 1_000;
const BACK_OFF_LIMIT_MS = 60_000;
/** After a task that ran this long, it is uncertain whether it resets the back-off. */
const MAYBE_HEALTHY_MS = 30_000;
/** Time from the end of the delay until the start is committed, without faults of the leader. */
const STARTED_WITHIN_MS = 3_000;

/** Range of the possible restart delay. */
interface Wait {
  readonly leastMs: number;
  readonly mostMs: number;
}

const NO_WAIT: Wait = { leastMs: 0, mostMs: 0 };

export class RestartCheck implements Check {
  readonly #context: CheckContext;
  /** Restart times per slot and revision, as the policy counts them. */
  readonly #restarts = new Map<string, number[]>();
  readonly #waits = new Map<TaskId, Wait>();
  /** When each one-off task was last seen to wait for its client. */
  readonly #heldMs = new Map<TaskId, number>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    const stopped = new Map<string, Task>();
    for (const event of events) {
      if (event.type !== "task" || event.before === undefined) continue;
      const { before, after } = event;
      if (shouldRun(before.desired) && !shouldRun(after?.desired ?? "remove")) {
        stopped.set(slotName(before), before);
      }
      if (before.desired === "ready" && after !== undefined && shouldRun(after.desired)) {
        if (after.desired !== "ready") this.#checkStarted(after);
      }
    }
    for (const event of events) {
      if (event.type !== "task" || event.before !== undefined) continue;
      const { after: made } = event;
      if (made !== undefined) this.#checkCreated(made, stopped.get(slotName(made)));
    }
  }

  #checkCreated(made: Task, old: Task | undefined): void {
    const key = `${slotName(made)}/${made.revision}`;
    // The successor of a task that an update did not replace has the current revision.
    const isSuccessor = old?.revision === made.revision || made.restartsAtMs !== undefined;
    const known = this.#restarts.get(`${slotName(made)}/${old?.revision ?? made.revision}`) ?? [];
    if (old === undefined || !isSuccessor) {
      // A new slot, an update, or the second task of a start-first replacement.
      if (!this.#hasOtherActive(made)) this.#restarts.delete(key);
      return;
    }
    this.#restarts.set(key, known);
    if (!isTerminal(old.status.state) || !this.#mayStay(old)) return;
    const template = this.#templateOf(made);
    const policy = template?.RestartPolicy ?? {};
    this.#checkPolicy(old, policy, known);
    const delayMs = (policy.Delay ?? 0) / NS_PER_MS;
    const times = [...known, made.createdAtMs];
    this.#restarts.set(key, times);
    if (delayMs > 0 && made.desired !== "ready") {
      const detail = `${made.id} follows ${old.id} at once, and should wait for ${delayMs} ms`;
      this.#context.reportViolation("restarts wait out their delay", detail);
    }
    const leastMs = delayMs + backOffMs(consecutiveRestarts(times).length);
    this.#waits.set(made.id, { leastMs, mostMs: delayMs + backOffMs(times.length) });
  }

  #checkPolicy(old: Task, policy: NonNullable<TaskSpec["RestartPolicy"]>, known: number[]): void {
    const { Condition: condition = "any", MaxAttempts: attempts = 0, Window: window = 0 } = policy;
    const { state } = old.status;
    if (condition === "none" || (condition === "on-failure" && state === "complete")) {
      const detail = `${old.id} is ${state}, and restarted despite condition ${condition}`;
      this.#context.reportViolation("restarts keep to their condition", detail);
    }
    const windowMs = window / NS_PER_MS;
    const nowMs = this.#context.cluster.clock.wallMs();
    // An attempt may leave the window between the decision and its commit, but not enter it.
    const counted = known.filter((atMs) => windowMs === 0 || atMs > nowMs - windowMs);
    if (attempts === 0 || counted.length < attempts) return;
    const detail = `${old.id} is restarted after ${counted.length} of ${attempts} attempts`;
    this.#context.reportViolation("restarts keep to their attempts", detail);
  }

  #checkStarted(task: Task): void {
    const wait = this.#waits.get(task.id);
    this.#waits.delete(task.id);
    if (wait === undefined) return;
    const waitedMs = this.#context.cluster.clock.wallMs() - task.createdAtMs;
    if (waitedMs >= wait.leastMs) return;
    const detail = `${task.id} is started after ${waitedMs} of ${wait.leastMs} ms`;
    this.#context.reportViolation("restarts wait out their delay", detail);
  }

  tick(): void {
    for (const { task, createdMs, stopRequestedMs, endedMs } of this.#context.tasks.values()) {
      if (task.desired !== "ready" || stopRequestedMs !== undefined || endedMs !== undefined)
        continue;
      if (this.#context.view.service(task.serviceId) === undefined) continue;
      const oneOff = findRecord(this.#context.view, "one-off", task.serviceId);
      if (oneOff && !oneOff.facts.started) this.#heldMs.set(task.id, this.#context.nowMs);
      if (this.#context.leaderHealthyForMs < STARTED_WITHIN_MS) continue;
      const { mostMs } = this.#waits.get(task.id) ?? NO_WAIT;
      const overMs = this.#context.nowMs - (this.#heldMs.get(task.id) ?? createdMs) - mostMs;
      if (overMs < STARTED_WITHIN_MS || this.#isBlocked(task)) continue;
      const detail = `${task.id} at ${slotName(task)} should have been started ${overMs} ms ago`;
      this.#context.reportViolation("a task is started once nothing blocks it", detail);
    }
  }

  /** Another task of its slot has not ended, or only just. */
  #isBlocked(task: Task): boolean {
    const { nowMs } = this.#context;
    const node = task.nodeId;
    if (node !== undefined && this.#context.view.node(node)?.status.state !== "ready") return true;
    if (node !== undefined && this.#context.nodeUnchangedForMs(node) < STARTED_WITHIN_MS)
      return true;
    return [...this.#context.tasks.values()].some(({ task: other, endedMs }) => {
      if (other.id === task.id || slotName(other) !== slotName(task)) return false;
      if (endedMs !== undefined) return nowMs - endedMs < STARTED_WITHIN_MS;
      const { nodeId } = other;
      if (nodeId === undefined) return false;
      const isNews = this.#context.nodeUnchangedForMs(nodeId) < STARTED_WITHIN_MS;
      return isNews || this.#context.isReachable(nodeId);
    });
  }

  #hasOtherActive(made: Task): boolean {
    return this.#context.view.tasksOfService(made.serviceId).some((other) => {
      return other.id !== made.id && shouldRun(other.desired) && slotName(other) === slotName(made);
    });
  }

  /** Otherwise the task is moved, without a delay and without counting an attempt. */
  #mayStay(task: Task): boolean {
    const node = task.nodeId === undefined ? undefined : this.#context.view.node(task.nodeId);
    if (task.nodeId === undefined || !isPlaced(task)) return true;
    if (node === undefined || node.status.state === "down") return false;
    if (node.spec.Availability === "drain") return false;
    const constraints = this.#templateOf(task)?.Placement?.Constraints ?? [];
    return node.spec.Availability === "pause" || matchesNode(parseConstraints(constraints), node);
  }

  #templateOf({ serviceId, revision }: Task): TaskSpec | undefined {
    return this.#context.view.revision(serviceId, revision)?.template;
  }
}

/** Consecutive restarts that certainly were not reset by a healthy task. */
function consecutiveRestarts(restartsAtMs: readonly number[]): readonly number[] {
  let first = restartsAtMs.length - 1;
  while (first > 0) {
    const lifeMs = (restartsAtMs[first] ?? 0) - (restartsAtMs[first - 1] ?? 0);
    if (lifeMs > MAYBE_HEALTHY_MS) break;
    first--;
  }
  return restartsAtMs.slice(first);
}

/** Added to the delay after this many consecutive restarts. */
function backOffMs(count: number): number {
  if (count <= FREE_RESTARTS) return 0;
  return Math.min(BACK_OFF_LIMIT_MS, BACK_OFF_FIRST_MS * 2 ** (count - FREE_RESTARTS - 1));
}
