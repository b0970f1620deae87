/**
 * The restart policy: whether a task that ended is restarted, and after which delay. Implements
 * Docker's rules (condition, delay, attempts, window) and adds an exponential back-off for slots
 * whose tasks keep failing, to limit the load on the hosts.
 *
 * `Task.restartsAtMs` holds the restart times and is inherited by each restarted task: the count
 * survives a change of leader and ends with the revision, because tasks created by an update start
 * without it.
 */
import { type BackOff, backOffMs } from "../../../../shared/core/back-off.js";
import { NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { RestartPolicy } from "../../../../shared/docker-api/task-spec.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { RestartHistory } from "./action.js";

/** Docker's default, for templates without a delay. */
const DEFAULT_DELAY_MS = 5_000;

/** Cluster settings for tasks that keep failing. */
export interface RestartBackOff extends BackOff {
  /** Consecutive restarts without back-off. */
  readonly freeRestarts: number;
}

/**
 * The free restarts cover a dependency that starts slightly late; the limit bounds the downtime
 * after the cause was fixed to one minute.
 */
export const DEFAULT_BACK_OFF: RestartBackOff = {
  freeRestarts: 5,
  firstMs: 1_000,
  limitMs: 60_000,
};

/**
 * A task that ran this much longer than the longest back-off counts as healthy and resets the
 * count.
 */
const HEALTHY_AFTER_MS = 60_000;

/** The number is enough to reach the limit of the back-off: 5 free restarts, then 1, 2, 4 … 64 s. */
function restartsToKeep({ freeRestarts, firstMs, limitMs }: RestartBackOff): number {
  return freeRestarts + Math.ceil(Math.log2(Math.max(1, limitMs / Math.max(1, firstMs)))) + 1;
}

/**
 * Upper bound of counted attempts: each takes 8 bytes on every task of a failing slot. A policy
 * that allows more is treated as unlimited; with the back-off, 1000 attempts take most of a day.
 */
const ATTEMPTS_COUNTED_LIMIT = 1_000;

/** What happens after a task has ended: a restart, or nothing. */
export type RestartDecision =
  | { readonly kind: "restart"; readonly restarts: RestartHistory }
  | { readonly kind: "finish" };

/**
 * @param task has ended by itself
 * @param atMs wall clock of the command that restarts it
 */
export function decideRestart(
  task: Task,
  policy: RestartPolicy,
  atMs: number,
  backOff: RestartBackOff = DEFAULT_BACK_OFF,
): RestartDecision {
  if (!conditionHolds(task, policy) || attemptsLeft(task, policy, atMs) <= 0) {
    return { kind: "finish" };
  }
  const earlier = task.restartsAtMs ?? [];
  return {
    kind: "restart",
    restarts: { earlierMs: inheritedRestarts(earlier, policy, backOff), counts: "now" },
  };
}

/** The policy rules out any restart, whatever the outcome of the task. */
export function neverRestarts(policy: RestartPolicy): boolean {
  return policy.Condition === "none";
}

function conditionHolds(task: Task, policy: RestartPolicy): boolean {
  switch (policy.Condition ?? "any") {
    case "any":
      return true;
    case "on-failure":
      return task.status.state !== "complete";
    case "none":
      return false;
  }
}

function attemptsLeft(task: Task, policy: RestartPolicy, atMs: number): number {
  const allowed = policy.MaxAttempts ?? 0;
  if (allowed === 0 || allowed > ATTEMPTS_COUNTED_LIMIT) return Number.MAX_SAFE_INTEGER;
  const windowMs = (policy.Window ?? 0) / NS_PER_MS;
  const counted = (task.restartsAtMs ?? []).filter(
    (restartMs) => windowMs === 0 || restartMs > atMs - windowMs,
  );
  return allowed - counted.length;
}

/** Restart times that the next task inherits, leaving room for its own. */
function inheritedRestarts(
  earlier: readonly number[],
  policy: RestartPolicy,
  backOff: RestartBackOff,
): readonly number[] {
  const attempts = Math.min(policy.MaxAttempts ?? 0, ATTEMPTS_COUNTED_LIMIT);
  const kept = Math.max(restartsToKeep(backOff), attempts) - 1;
  return earlier.slice(Math.max(0, earlier.length - kept));
}

/** How long a task with desired state `ready` waits from its creation (ms). */
export function startDelayMs(
  task: Task,
  policy: RestartPolicy,
  backOff: RestartBackOff = DEFAULT_BACK_OFF,
): number {
  if (!isRestart(task)) return 0;
  const delayMs = restartDelayMs(policy);
  return delayMs + extraDelayMs(task.restartsAtMs ?? [], delayMs, backOff);
}

/** Only restarts are delayed. The last recorded restart of a restarted task is its own creation. */
function isRestart({ restartsAtMs = [], createdAtMs }: Task): boolean {
  return restartsAtMs.at(-1) === createdAtMs;
}

/**
 * Describes the back-off for `service ps`: "waits 9s after 8 restarts in a row".
 * @returns undefined if the task waits no longer than its policy's delay
 */
export function describeBackOff(
  task: Task,
  policy: RestartPolicy,
  backOff: RestartBackOff = DEFAULT_BACK_OFF,
): string | undefined {
  if (task.desired !== "ready" || isTerminal(task.status.state)) return undefined;
  const delayMs = restartDelayMs(policy);
  const waitMs = startDelayMs(task, policy, backOff);
  if (waitMs <= delayMs) return undefined;
  const count = consecutiveRestarts(task.restartsAtMs ?? [], delayMs, backOff);
  const shown = count < restartsToKeep(backOff) ? `${count}` : `${count} or more`;
  return `waits ${Math.round(waitMs / SECOND_MS)}s after ${shown} restarts in a row`;
}

export function restartDelayMs(policy: RestartPolicy): number {
  return policy.Delay === undefined ? DEFAULT_DELAY_MS : policy.Delay / NS_PER_MS;
}

function extraDelayMs(
  restarts: readonly number[],
  delayMs: number,
  backOff: RestartBackOff,
): number {
  const delayedRestarts = consecutiveRestarts(restarts, delayMs, backOff) - backOff.freeRestarts;
  if (delayedRestarts <= 0) return 0;
  return backOffMs(backOff, delayedRestarts);
}

/** Consecutive restarts since the last task that ran long enough to count as healthy. */
function consecutiveRestarts(
  restarts: readonly number[],
  delayMs: number,
  { limitMs }: RestartBackOff,
): number {
  const healthyGapMs = delayMs + limitMs + HEALTHY_AFTER_MS;
  let count = 0;
  let laterMs: number | undefined;
  for (const restartMs of restarts.toReversed()) {
    if (laterMs !== undefined && laterMs - restartMs > healthyGapMs) break;
    laterMs = restartMs;
    count++;
  }
  return count;
}
