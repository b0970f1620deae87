/** Judges the services of a rollout: whether each is on its way, has converged, or has failed. */
import type { Service } from "../../docker-api/service-spec.js";
import type { Task, TaskState } from "../../docker-api/task.js";
import type { RestartPolicy } from "../../docker-api/task-spec.js";
import { minAvailable } from "../../model/availability.js";
import { awaitedPrimary } from "./awaited-primary.js";
import {
  checkConvergence,
  type Convergence,
  describeHold,
  describeSchedule,
  startConvergence,
  waitRows,
} from "./converge.js";
import { countTasks, type Observation } from "./count-tasks.js";
import { type Condition, REACHABLE_WAIT_MS } from "./dependency.js";

export type ServiceState =
  | { readonly kind: "waiting" }
  | {
      readonly kind: "deployed";
      readonly convergence: Convergence;
      /** When the display changes next, or the service converges, without a change in the cluster. */
      readonly untilMs?: number | undefined;
      /** The service still has this version if the deployment has left it alone. */
      readonly formerVersion: number | undefined;
      readonly met: readonly Condition[];
      /** When all its tasks had first started, healthy or not. */
      readonly startedMs?: number | undefined;
      /** `1 out of 2 tasks`, and why not all. */
      readonly progress: string;
      /** The highest number of running tasks so far: a task that fails repeatedly is no progress. */
      readonly runningMax: number;
      /** The error of the latest task that failed: after a rollback, the cluster no longer lists it here. */
      readonly lastError: string;
      /** Ids of failed tasks that do not count for `crashes`; undefined before the first look. */
      readonly earlierFailures: ReadonlySet<string> | undefined;
      /** The most failures in one slot since then, while no task runs. */
      readonly crashes: number;
      /** Its tasks exit with 0 and are restarted, which also counts as a crash. */
      readonly isRepeating: boolean;
      readonly isLongRunning: boolean;
    }
  | {
      readonly kind: "converged";
      readonly met: readonly Condition[];
      readonly progress: string;
      readonly runningMax: number;
    }
  | { readonly kind: "failed"; readonly reason: string };

export type ServiceStates = ReadonlyMap<string, ServiceState>;

/**
 * A service fails after this many crashes in a row. One or two can be bad luck. With the default
 * restart delay, three take about 15 s.
 */
const CRASHES_MAX = 3;

const FAILURES: readonly TaskState[] = ["failed", "rejected"];
const REPEATED = 'it exits with 0, and is restarted; write restart: "no" if it should run once';

/** @param before the service before its update; undefined for a new one */
export function justDeployed(
  before: Pick<Service, "UpdateStatus" | "Version"> | undefined,
  { isLongRunning = false } = {},
): ServiceState {
  return {
    kind: "deployed",
    convergence: startConvergence("forward", before),
    formerVersion: before?.Version.Index,
    met: [],
    progress: "starting",
    runningMax: 0,
    lastError: "",
    earlierFailures: before === undefined ? new Set() : undefined,
    crashes: 0,
    isRepeating: false,
    isLongRunning,
  };
}

/** @param observe returns undefined for a service that was removed */
export function observedAll(
  states: ServiceStates,
  observe: (name: string) => Observation | undefined,
  nowMs: number,
  daemonTimeMs: number | undefined,
): ServiceStates {
  const next = new Map<string, ServiceState>();
  for (const [name, state] of states) {
    const observation = observe(name);
    if (observation === undefined)
      next.set(name, { kind: "failed", reason: "the service was removed" });
    else next.set(name, observed(state, observation, nowMs, daemonTimeMs));
  }
  return failCrashingServices(postponeRepairTimes(next));
}

/** @param daemonTimeMs the wall clock of the manager */
export function observed(
  state: ServiceState,
  observation: Observation,
  nowMs: number,
  daemonTimeMs?: number,
): ServiceState {
  if (state.kind === "converged") {
    // Other services may still wait for this one to complete.
    const met = [...new Set([...state.met, ...metConditions(observation)])];
    return { ...state, met };
  }
  if (state.kind !== "deployed") return state;
  const scheduled = describeSchedule(observation.service);
  if (scheduled !== undefined)
    return { kind: "converged", met: ALL_CONDITIONS, progress: scheduled, runningMax: 0 };
  const isUnchanged = observation.service.Version.Index === state.formerVersion;
  const reduced = isUnchanged ? withoutWaitingSlots(observation) : undefined;
  const stableMs = isUnchanged ? stableTimeMs(observation, daemonTimeMs) : 0;
  const { verdict, next } = checkConvergence(
    reduced ?? observation,
    state.convergence,
    nowMs,
    stableMs,
  );
  const met = metConditions(reduced ?? observation);
  const progress = progressText(observation);
  const runningMax = Math.max(state.runningMax, observation.tasks.filter(isRunning).length);
  if (verdict.kind !== "failed" && hasFinalResult(observation, "complete"))
    return { kind: "converged", met, progress: "completed", runningMax };
  const repeated = state.isLongRunning ? repeatedTasks(observation) : [];
  // A task that is not ready is on its way, and other services may crash until it is.
  const others = observation.tasks.filter(({ Status }) => Status.NotReady === undefined);
  const error = errorOf({ ...observation, tasks: others }) ?? rollbackCause(observation);
  const isRepeating = error === undefined && (repeated.length > 0 || state.isRepeating);
  const lastError = error ?? (isRepeating ? REPEATED : state.lastError);
  if (hasFinalResult(observation, "failed"))
    return { kind: "failed", reason: joined("its last attempt has failed", lastError) };
  switch (verdict.kind) {
    case "failed":
      return { kind: "failed", reason: joined(verdict.reason, lastError) };
    case "converged": {
      const stability = reduced ? "but it keeps its minimum" : "stable";
      return {
        kind: "converged",
        progress: `${progress}, ${describeHold(observation.service) ?? stability}`,
        runningMax,
        met: observation.tasks.length === 0 ? ALL_CONDITIONS : met,
      };
    }
    case "waiting":
      return {
        ...state,
        convergence: next,
        untilMs: verdict.untilMs,
        ...onceReachable(state, met, reduced ?? observation, nowMs),
        progress,
        runningMax,
        lastError,
        isRepeating,
        ...countCrashes(observation, repeated, state.earlierFailures),
      };
  }
}

/** In Compose a container's name works from its start, so the services that follow expect to reach it. */
function onceReachable(
  state: { readonly isLongRunning: boolean; readonly startedMs?: number | undefined },
  met: readonly Condition[],
  observation: Observation,
  nowMs: number,
): { readonly met: readonly Condition[]; readonly startedMs?: number } {
  if (!state.isLongRunning || !met.includes("service_started")) return { met };
  const { startedMs = nowMs } = state;
  const isOver =
    met.includes("service_healthy") ||
    haveReached(observation, ["running", "complete"]) ||
    observation.tasks.some(hasFailed) ||
    nowMs - startedMs >= REACHABLE_WAIT_MS;
  return { met: isOver ? met : [], startedMs };
}

/** The time in which no task has changed. It counts as monitored, so a task that keeps crashing is still noticed. */
function stableTimeMs({ service, tasks }: Observation, daemonTimeMs: number | undefined): number {
  const changedMs = tasks.reduce(
    (last, { UpdatedAt }) => Math.max(last, Date.parse(UpdatedAt)),
    Date.parse(service.CreatedAt),
  );
  const isUpdating = ["updating", "rollback_started"].includes(service.UpdateStatus?.State ?? "");
  return daemonTimeMs === undefined || isUpdating ? 0 : Math.max(0, daemonTimeMs - changedMs);
}

/** A service without tasks holds up no other. */
const ALL_CONDITIONS = [
  "service_started",
  "service_healthy",
  "service_completed_successfully",
] as const;

function countCrashes(
  { tasks }: Observation,
  repeated: readonly Task[],
  earlier: ReadonlySet<string> | undefined,
): { readonly earlierFailures: ReadonlySet<string>; readonly crashes: number } {
  const failed = [...tasks.filter(hasFailed), ...repeated];
  const earlierFailures = earlier ?? new Set(failed.map(({ ID: id }) => id));
  const counts = new Map<unknown, number>();
  for (const task of failed.filter(({ ID: id }) => !earlierFailures.has(id)))
    counts.set(placeOf(task), (counts.get(placeOf(task)) ?? 0) + 1);
  const runs = tasks.some(
    ({ Status }) => Status.State === "running" || Status.NotReady !== undefined,
  );
  return { earlierFailures, crashes: runs ? 0 : Math.max(0, ...new Set(counts.values())) };
}

/**
 * Gives up on services that only crash. One may crash until another is ready, such as its database,
 * so the count begins again while any other is on its way.
 */
export function failCrashingServices(states: ServiceStates): ServiceStates {
  const open = [...states.values()].filter((state) => state.kind === "deployed");
  const isOtherStarting = open.some(({ lastError }) => lastError === "");
  return new Map(
    [...states].map(([name, state]): [string, ServiceState] => {
      if (state.kind !== "deployed" || state.lastError === "") return [name, state];
      if (isOtherStarting) return [name, { ...state, earlierFailures: undefined }];
      if (state.crashes < CRASHES_MAX) return [name, state];
      const reason = joined(
        `its task has ${state.isRepeating ? "ended" : "failed"} ${state.crashes} times in a row`,
        state.lastError,
      );
      return [name, { kind: "failed", reason }];
    }),
  );
}

/**
 * Tasks that were not ready before the deployment may need another service, so the time for their
 * repair begins once that service is up.
 */
function postponeRepairTimes(states: ServiceStates): ServiceStates {
  const isOtherStarting = [...states.values()].some(
    (state) =>
      state.kind === "deployed" &&
      state.lastError === "" &&
      !state.convergence.earlierUnready?.size,
  );
  if (!isOtherStarting) return states;
  return new Map(
    [...states].map(([name, state]): [string, ServiceState] => {
      if (state.kind !== "deployed") return [name, state];
      return [name, { ...state, convergence: { ...state.convergence, repairSinceMs: undefined } }];
    }),
  );
}

function isRunning({ Status: { State: state } }: Task): boolean {
  return state === "running" || state === "complete";
}

/**
 * Whether the last task of every slot or node has this result, and the restart policy starts no
 * other.
 */
function hasFinalResult(observation: Observation, result: "complete" | "failed"): boolean {
  const { service, tasks } = observation;
  if (service.UpdateStatus?.State === "updating") return false;
  const { Condition = "any", MaxAttempts = 0, Window = 0 } = policyOf(observation);
  const hasNoAttemptLeft = (last: Task): boolean =>
    result === "failed" &&
    MaxAttempts > 0 &&
    Window === 0 &&
    tasks.filter((task) => placeOf(task) === placeOf(last) && hasFailed(task)).length > MaxAttempts;
  const oldestFirst = tasks.toSorted((a, b) => (a.CreatedAt < b.CreatedAt ? -1 : 1));
  const last = [...new Map(oldestFirst.map((task) => [placeOf(task), task])).values()];
  // Whatever the policy, a task that is restarted gets its successor in the write that shuts it down.
  const hasRunOnce = last.every(({ DesiredState }) => DesiredState === "shutdown");
  const isOver =
    Condition === "none" || (result === "complete" && (Condition === "on-failure" || hasRunOnce));
  if (!isOver && !last.every(hasNoAttemptLeft)) return false;
  return haveReached({ ...observation, tasks: last }, result === "failed" ? FAILURES : [result]);
}

function hasFailed({ Status: { State: state } }: Task): boolean {
  return FAILURES.includes(state);
}

/** The tasks that have completed and are restarted. Compose would have run them once. */
function repeatedTasks(observation: Observation): Task[] {
  const { Condition = "any" } = policyOf(observation);
  if (Condition !== "any" || observation.service.JobStatus !== undefined) return [];
  return observation.tasks.filter(({ Status }) => Status.State === "complete");
}

function policyOf({ service }: Observation): RestartPolicy {
  return service.Spec.TaskTemplate?.RestartPolicy ?? {};
}

function placeOf({ Slot: slot, NodeID: node }: Task): number | string | undefined {
  return slot ?? node;
}

/** A task is `running` only when it is healthy and ready, and `starting` until then. */
function metConditions(observation: Observation): Condition[] {
  // The tasks of a global service may not have been created yet.
  const isComplete = observation.tasks.length > 0 && countTasks(observation, "forward").complete;
  const isJob = observation.service.JobStatus !== undefined;
  const hasStarted = isComplete || haveReached(observation, ["starting", "running", "complete"]);
  const hasEnded = isJob ? isComplete : haveReached(observation, ["complete"]);
  const met: Condition[] = [];
  if (hasStarted) met.push("service_started");
  if (isComplete && awaitedPrimary(observation) === undefined) met.push("service_healthy");
  if (hasEnded) met.push("service_completed_successfully");
  return met;
}

/** Whether a task of every slot, or of every node, is or was in one of `states`. */
function haveReached({ service, tasks }: Observation, states: readonly TaskState[]): boolean {
  const placesOf = (some: readonly Task[]): number => new Set(some.map(placeOf)).size;
  const replicas = service.UpdateStatus?.Canaries ?? service.Spec.Mode?.Replicated?.Replicas;
  const wanted = replicas ?? placesOf(tasks);
  const reached = placesOf(tasks.filter(({ Status: status }) => states.includes(status.State)));
  return reached > 0 && reached >= wanted;
}

function progressText(observation: Observation): string {
  const { rows, complete } = countTasks(observation, "forward");
  const count = rows[0]?.text.trim() ?? "";
  if (complete) return joined(count, awaitedPrimary(observation) ?? "");
  const wait = waitRows(observation.service)[0]?.text ?? "";
  return joined(joined(count, errorOf(observation) ?? ""), wait);
}

function joined(text: string, error: string): string {
  return error === "" || text.includes(error) ? text : `${text}: ${error}`;
}

/** The cluster says why only while it rolls back. */
function rollbackCause({ service: { UpdateStatus: status } }: Observation): string | undefined {
  return status?.State === "rollback_started" ? status.Message : undefined;
}

/** The error of the latest task that has one. */
function errorOf({ tasks }: Observation): string | undefined {
  const failed = tasks.filter(({ Status: { Err: error = "" } }) => error !== "");
  const [latest] = failed.toSorted((a, b) => (a.CreatedAt < b.CreatedAt ? 1 : -1));
  return latest === undefined ? undefined : latest.Status.Err?.replaceAll(/\s*\n\s*/g, " ");
}

/**
 * Leaves out the slots that wait for a node, so that a database that has lost a host does not keep
 * its application from being deployed or rolled back.
 * @returns undefined if no slot waits, or if the service has no minimum or would fall below it
 */
function withoutWaitingSlots(observation: Observation): Observation | undefined {
  const { service, tasks } = observation;
  const waiting = tasks.filter(
    ({ DesiredState, Status }) =>
      ["ready", "running"].includes(DesiredState) &&
      (Status.NodeDown === true || (Status.State === "pending" && Status.Err !== undefined)),
  );
  const slots = new Set(waiting.map(({ Slot }) => Slot));
  const replicas = (service.Spec.Mode?.Replicated?.Replicas ?? 0) - slots.size;
  const minimum = minAvailable(service.Spec);
  if (slots.size === 0 || minimum === 0 || replicas < minimum) return undefined;
  return {
    ...observation,
    service: {
      ...service,
      Spec: { ...service.Spec, Mode: { Replicated: { Replicas: replicas } } },
    },
    tasks: tasks.filter(({ Slot }) => !slots.has(Slot)),
  };
}
