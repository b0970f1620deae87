/**
 * The state machine of one task on its node: from the desired state, the last reported state and
 * the engine's observation it derives the next single step. The runner executes the step, observes
 * again and asks for the next one. So a task can be resumed from any point: after a crash, after
 * the engine was away, or after a user stopped the container.
 *
 * Invariants:
 * - Reported states only move forward and end in one terminal state.
 * - A task is stopped only on a manager's order or because its health check fails, never because it
 *   is not ready.
 * - Nothing starts before the desired state is `running`, except a task whose hold has lapsed.
 */
import { assertNever } from "../../../shared/errors/assert.js";
import { isSameRole } from "../../../shared/model/primary.js";
import { isSameAnswers, type RouteAnswer } from "../../../shared/model/route-answers.js";
import {
  type ContainerStatus,
  nonZeroExit,
  type NotReady,
  type PublishedPort,
  type TaskRole,
  UNHEALTHY,
} from "../../../shared/model/task.js";
import {
  type DesiredState,
  isTerminal,
  observedRank,
  type ObservedState,
  shouldRun,
} from "../../../shared/model/task-state.js";
import type { TaskObservation } from "../../engine/core/observation.js";
import type { Readiness } from "./readiness.js";

/**
 * The task's desired state on this node; `gone`: no longer assigned, everything left of it must be
 * removed.
 */
export type DesiredTaskState = DesiredState | "gone";

export interface TaskStepInput {
  readonly desired: DesiredTaskState;
  /** The last reported state. */
  readonly reported: ObservedState;
  /** The last report said that the container runs but is unhealthy. */
  readonly isReportedUnhealthy: boolean;
  /** The error of the last report. */
  readonly reportedError?: string | undefined;
  /** The masked output of the check that has made the container unhealthy. */
  readonly healthOutput?: string | undefined;
  readonly observed: TaskObservation;
  /**
   * No preparation has ended since this process of the agent started. A container that exists may then lack
   * what follows its creation, such as its further networks, or what a reboot removes, such as its secrets.
   */
  readonly isUnprepared?: boolean;
  /** The container had already exited when the agent first inspected it after its own start, or after the loss of its engine. */
  readonly wasFoundExited?: boolean;
  /** Absent if the task has nothing to check. */
  readonly readiness?: Readiness | undefined;
  /** The latest result of the task's primary check, and the result in the last report. */
  readonly role?: TaskRole | undefined;
  readonly reportedRole?: TaskRole | undefined;
  /** The answers of the task's routes, and the answers in the last report. */
  readonly answers?: readonly RouteAnswer[] | undefined;
  readonly reportedAnswers?: readonly RouteAnswer[] | undefined;
  /**
   * `hold`: no complete assignment has arrived since the agent started, or the task waits for a hold
   * on its volumes. `resume`: that hold has lapsed, so the task starts without a manager's order.
   */
  readonly launches: "allow" | "hold" | "resume";
}

/** A new status to report; the runner adds the timestamp. */
export interface StatusChange {
  readonly state: ObservedState;
  readonly message: string;
  readonly error?: string;
  readonly container?: ContainerStatus;
  readonly ports?: readonly PublishedPort[];
  readonly notReady?: NotReady;
  readonly role?: TaskRole;
  readonly answers?: readonly RouteAnswer[];
  readonly endedUnobserved?: true;
}

export type Step =
  | { readonly kind: "report"; readonly change: StatusChange }
  | { readonly kind: "prepare" }
  | { readonly kind: "start" }
  | { readonly kind: "stop" }
  | { readonly kind: "remove" }
  /** Nothing is left of the task and it is not assigned: its runner can end. */
  | { readonly kind: "forget" }
  /** The runner waits until the assignment or the engine's state changes. */
  | { readonly kind: "wait" };

const WAIT: Step = { kind: "wait" };

export function nextStep(input: TaskStepInput): Step {
  const { desired, reported, observed } = input;
  if (desired === "gone") return stepTowardsRemoval(observed);
  if (isTerminal(reported)) {
    // The task's end has been reported, so a container that still runs is left over.
    return observed.kind === "running" ? { kind: "stop" } : WAIT;
  }
  return shouldRun(desired) ? stepTowardsRunning(input) : stepTowardsShutdown(observed);
}

function stepTowardsRemoval(observed: TaskObservation): Step {
  switch (observed.kind) {
    case "running":
      return { kind: "stop" };
    case "created":
    case "exited":
      return { kind: "remove" };
    case "absent":
      return { kind: "forget" };
    default:
      return assertNever(observed);
  }
}

/** The exit code is reported, but a non-zero one is no failure: the stop was ordered. */
function stepTowardsShutdown(observed: TaskObservation): Step {
  if (observed.kind === "running") return { kind: "stop" };
  return report({ state: "shutdown", message: "shutdown", ...containerOf(observed) });
}

function stepTowardsRunning(input: TaskStepInput): Step {
  const { observed } = input;
  switch (observed.kind) {
    case "exited":
      return report(exitStatus(input, observed));
    case "running":
      return whileRunning(input, observed);
    case "created":
      return whileCreated(input);
    case "absent":
      return whileAbsent(input);
    default:
      return assertNever(observed);
  }
}

function whileAbsent(input: TaskStepInput): Step {
  if (observedRank(input.reported) < observedRank("ready")) return stepTowardsPrepared(input);
  // The container existed before: it was removed outside the cluster, or the engine lost it.
  const error = "task: container was removed outside the cluster";
  return report({ state: "failed", message: "container is gone", error });
}

function stepTowardsPrepared({ reported, launches }: TaskStepInput): Step {
  if (observedRank(reported) < observedRank("accepted")) {
    return report({ state: "accepted", message: "accepted" });
  }
  if (launches === "hold") return WAIT;
  if (reported === "accepted") return report({ state: "preparing", message: "preparing" });
  return { kind: "prepare" };
}

function whileCreated(input: TaskStepInput): Step {
  const { desired, isUnprepared = false, launches, observed, reported } = input;
  if (isUnprepared && observedRank(reported) < observedRank("running"))
    return stepTowardsPrepared(input);
  if (observedRank(reported) < observedRank("ready")) {
    return report({ state: "ready", message: "prepared", ...containerOf(observed) });
  }
  if (launches === "hold" || (desired === "ready" && launches !== "resume")) return WAIT;
  if (reported === "ready") {
    return report({ state: "starting", message: "starting", ...containerOf(observed) });
  }
  if (reported === "starting") return { kind: "start" };
  // Reported as running before, and now only created: the container was replaced outside the
  // cluster.
  const error = "task: container was replaced outside the cluster";
  return report({ state: "failed", message: "container is gone", error });
}

/**
 * As in Docker, a task with a health check counts as running only once it is healthy. An unhealthy
 * task is reported before it is stopped, so that no traffic is routed to it during its grace
 * period, and so that the cause of its end is known afterwards.
 */
function whileRunning(input: TaskStepInput, observed: TaskObservation & { kind: "running" }): Step {
  const { reported, isReportedUnhealthy } = input;
  switch (observed.health) {
    case "unhealthy":
      if (isReportedUnhealthy) return { kind: "stop" };
      return report({
        state: reported === "running" ? "running" : "starting",
        message: "unhealthy",
        error: withDetail(UNHEALTHY, input.healthOutput),
        ...containerOf(observed),
      });
    case "starting":
      return whileStarting(input);
    case "none":
    case "healthy":
      return whileHealthy(input);
    default:
      return assertNever(observed.health);
  }
}

function whileStarting({ observed, reported }: TaskStepInput): Step {
  if (observedRank(reported) >= observedRank("starting")) return WAIT;
  return report({ state: "starting", message: "starting", ...containerOf(observed) });
}

/** The task stays `starting` until it is ready, so that Docker's clients wait for it too. */
function whileHealthy(input: TaskStepInput): Step {
  const { isReportedUnhealthy, observed, readiness = "ready", reported, reportedError } = input;
  if (readiness === "unknown") return whileStarting(input);
  const { answers, reportedAnswers, reportedRole, role } = input;
  const error = readiness === "ready" ? undefined : readiness.error;
  const isReported =
    reportedError === error &&
    isSameRole(role, reportedRole) &&
    isSameAnswers(answers, reportedAnswers);
  const facts = { ...containerOf(observed), ...(role && { role }), ...(answers && { answers }) };
  if (readiness === "ready") {
    if (reported === "running" && !isReportedUnhealthy && isReported) return WAIT;
    return report({ state: "running", message: "started", ...facts });
  }
  if (isReported) return WAIT;
  const state = reported === "running" ? "running" : "starting";
  return report({ state, message: "not ready", ...readiness, ...facts });
}

/** The end of a task that was not ordered to stop, in Docker's wording. */
function exitStatus(
  { isReportedUnhealthy, reportedError = UNHEALTHY, wasFoundExited = false }: TaskStepInput,
  observed: TaskObservation & { kind: "exited" },
): StatusChange {
  const exit = withDetail(nonZeroExit(observed.exitCode), observed.reason);
  if (isReportedUnhealthy) {
    const error = withDetail(exit, reportedError);
    return { state: "failed", message: "unhealthy", error, ...containerOf(observed) };
  }
  const facts = {
    ...containerOf(observed),
    ...(wasFoundExited && { endedUnobserved: true as const }),
  };
  if (observed.exitCode === 0) return { state: "complete", message: "finished", ...facts };
  return { state: "failed", message: "started", error: exit, ...facts };
}

function withDetail(text: string, detail: string | undefined): string {
  return detail === undefined ? text : `${text}: ${detail}`;
}

/**
 * The status to report when the engine refused `prepare` or `start`: `rejected` if the task had not
 * reached `starting`, otherwise `failed`.
 */
export function refusedStatus(
  reported: ObservedState,
  observed: TaskObservation,
  error: string,
): StatusChange {
  const state = observedRank(reported) < observedRank("starting") ? "rejected" : "failed";
  return { state, message: reported, error, ...containerOf(observed) };
}

function containerOf(observed: TaskObservation): Pick<StatusChange, "container" | "ports"> {
  switch (observed.kind) {
    case "absent":
      return {};
    case "created":
      return { container: { containerId: observed.containerId, pid: 0 } };
    case "running": {
      const { containerId, pid } = observed;
      const running = { containerId, pid };
      const container =
        observed.health === "unhealthy" ? { ...running, isUnhealthy: true as const } : running;
      return observed.ports.length === 0 ? { container } : { container, ports: observed.ports };
    }
    case "exited":
      return {
        container: { containerId: observed.containerId, pid: 0, exitCode: observed.exitCode },
      };
    default:
      return assertNever(observed);
  }
}

function report(change: StatusChange): Step {
  return { kind: "report", change };
}
