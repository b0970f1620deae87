/**
 * Drives one task through its lifecycle, one transition at a time: observe, decide
 * (with the task's state machine), execute, repeat. Level-triggered: assignments and engine events only
 * trigger the next round. While the engine is unavailable the task's state is unknown and the
 * runner retries; only a refusal by the engine fails the task.
 */
import { type Failure, retry } from "../../shared/async/retry.js";
import { childController } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError, TaskRefusedError } from "../../shared/errors/engine-errors.js";
import { describeFailedCheck } from "../../shared/model/container-health.js";
import type { TaskId } from "../../shared/model/ids.js";
import { maskVariables, variablesToMask } from "../../shared/model/mask-variables.js";
import type { Task, TaskStatus } from "../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../shared/model/task-state.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { secretsToMask } from "../../shared/secrets-to-mask.js";
import type { TaskObservation } from "../engine/core/observation.js";
import type { Engine, StopOptions, TaskRun } from "../engine/engine.js";
import type { LogKeeper } from "../logs/log-keeper.js";
import type { Assignment } from "./core/apply-assignments.js";
import { endedTask } from "./core/ended-task.js";
import { withTaskEnvironment } from "./core/task-environment.js";
import {
  type DesiredTaskState,
  nextStep,
  refusedStatus,
  type StatusChange,
  type Step,
  type TaskStepInput,
} from "./core/task-machine.js";
import { maskOutput } from "./output-mask.js";
import { stopOptionsOf } from "./stop-options.js";
import { startChecks, type TaskChecks } from "./task-checks.js";

/** Delay after the engine did not answer; a trigger ends it early. */
const RETRY = { firstMs: 100, limitMs: 5_000 };

/** What all runners of an agent share. */
export interface RunnerPorts {
  readonly engine: Engine;
  /** Keeps the logs of ended tasks. If it is absent, logs are removed with their tasks. */
  readonly logs?: Pick<LogKeeper, "flush" | "taskEnded"> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The last reported status. */
  readonly status: (taskId: TaskId) => TaskStatus;
  readonly report: (taskId: TaskId, status: TaskStatus) => void;
  readonly launches: (assignment: Assignment | undefined) => TaskStepInput["launches"];
  /** Returns a promise if something must be stored before the task starts, and undefined once it is. */
  readonly beforeStart?: (assignment: Assignment, signal: AbortSignal) => Promise<void> | undefined;
  /** A trigger found the runner idle: `run` must be called. */
  readonly onTriggered: (runner: TaskRunner) => void;
}

export class TaskRunner {
  readonly taskId: TaskId;
  readonly #ports: RunnerPorts;
  /** Absent for a leftover container without an assignment. */
  #assignment: Assignment | undefined;
  /**
   * The first known name is kept, because assignments of a removed service carry its id as the
   * name.
   */
  #serviceName: string | undefined;
  #desired: DesiredTaskState;
  #stopWithinMs: number | undefined;
  #observed: TaskObservation | undefined;
  /** The first observation since the agent started, or since it last lost its engine. */
  #firstObserved: TaskObservation["kind"] | undefined;
  /** Counts engine events: an observation older than the last event is discarded. */
  #events = 0;
  #eventsSeen = 0;
  /** Counts triggers: a decision older than the last trigger is made again. */
  #triggers = 0;
  /** Ends the delay of a retry. Undefined while the runner is idle. */
  #wakeup: Wakeup | undefined;
  #preparing: AbortController | undefined;
  #isPrepared = false;
  #checks: TaskChecks | undefined;

  /** @param observed the known state of the container; undefined if it must be inspected first. */
  constructor(
    taskId: TaskId,
    ports: RunnerPorts,
    known: {
      readonly assignment: Assignment | undefined;
      readonly observed: TaskObservation | undefined;
    },
  ) {
    this.taskId = taskId;
    this.#ports = ports;
    this.#assignment = known.assignment;
    this.#desired = known.assignment?.task.desired ?? "gone";
    this.#observed = known.observed;
  }

  /** Undefined for a leftover container. */
  get task(): Task | undefined {
    return this.#assignment?.task;
  }

  /** @param withinMs upper limit for stopping the task, set if it already runs on another node */
  assign(assignment: Assignment, withinMs?: number): void {
    this.#assignment = assignment;
    this.#serviceName ??= assignment.template?.serviceName;
    if (!shouldRun(assignment.task.desired)) this.#stopWithinMs = withinMs;
    this.#setDesired(assignment.task.desired);
  }

  /** The task is no longer assigned to this node: it is stopped and removed. */
  unassign(withinMs?: number): void {
    this.#stopWithinMs = withinMs;
    this.#setDesired("gone");
  }

  /** Shuts the task down without waiting for the order, which a manager has already stored. */
  shutDown(): void {
    if (this.#desired !== "gone" && shouldRun(this.#desired)) this.#setDesired("shutdown");
  }

  /** The engine's state of the task may have changed: it is inspected again. */
  observationChanged(): void {
    this.#events++;
    this.trigger();
  }

  /** The container may end without the agent seeing why, because an engine that restarts stops its containers. */
  engineLost(): void {
    if (this.#observed?.kind !== "exited") this.#firstObserved = undefined;
    this.#events++;
  }

  /** An input of the state machine changed, such as whether launches are allowed. */
  trigger(): void {
    this.#triggers++;
    if (this.#wakeup !== undefined) this.#wakeup.wake();
    else this.#ports.onTriggered(this);
  }

  /**
   * Makes transitions until there is none to make. An idle runner waits for nothing, because a
   * suspended loop would take more memory than its task.
   * @returns `done` if the task is unassigned and nothing is left of it
   * @throws the signal's reason; then the task stays as it is.
   */
  async run(signal: AbortSignal): Promise<"done" | "idle"> {
    const wakeup = (this.#wakeup = new Wakeup());
    const { clock, random } = this.#ports;
    const options = {
      firstMs: RETRY.firstMs,
      limitMs: RETRY.limitMs,
      clock,
      random,
      onFailure: (cause: unknown, { delayMs }: Failure) => this.#stepFailed(cause, delayMs),
      wait: (delayMs: number) => wakeup.waitAtMost(clock, delayMs, signal),
    };
    await Promise.resolve(); // the triggers of one message need one inspection
    for (;;) {
      const triggers = this.#triggers;
      const outcome = await retry(() => this.#advance(signal), options, signal);
      if (outcome === "forget") return "done";
      if (outcome === "wait" && this.#triggers === triggers) break;
    }
    this.#wakeup = undefined;
    return "idle";
  }

  /** Makes transitions up to and including the next one that needs the engine. */
  async #advance(signal: AbortSignal): Promise<"forget" | "more" | "wait"> {
    try {
      if (this.#events !== this.#eventsSeen) this.#observed = undefined;
      this.#eventsSeen = this.#events;
      this.#observed ??= await this.#ports.engine.observe(this.taskId, signal);
      this.#firstObserved ??= this.#observed.kind;
      this.#followChecks(this.#observed, signal);
      let step = this.#nextStep(this.#observed);
      while (step.kind === "report" && !isTerminal(step.change.state)) {
        this.#report(step.change);
        if (this.#events !== this.#eventsSeen || signal.aborted) return "more";
        step = this.#nextStep(this.#observed);
      }
      if (step.kind === "forget" || step.kind === "wait") return step.kind;
      await this.#execute(step, signal);
    } catch (cause) {
      this.#observed = undefined;
      if (!(cause instanceof PreemptedError)) throw cause;
    }
    return "more";
  }

  /** Checks run from the moment at which the container is healthy, for as long as it should serve. */
  #followChecks(container: TaskObservation, signal: AbortSignal): void {
    const assignment = this.#assignment;
    const reported = this.#ports.status(this.taskId);
    const isWanted =
      this.#desired !== "gone" && shouldRun(this.#desired) && !isTerminal(reported.state);
    const isChecked = isWanted && container.kind === "running" && container.health !== "starting";
    if (isChecked && container.pid === this.#checks?.pid) return;
    this.#checks?.stop();
    this.#checks = undefined;
    if (!isChecked || assignment === undefined) return;
    const options = {
      assignment: () => this.#assignment ?? assignment,
      container,
      reported,
      onChange: () => this.trigger(),
    };
    this.#checks = startChecks(this.#ports, options, signal);
  }

  #nextStep(observed: TaskObservation): Step {
    const { answers, state, container, error, role } = this.#ports.status(this.taskId);
    return nextStep({
      desired: this.#desired,
      reported: state,
      isReportedUnhealthy: container?.isUnhealthy === true,
      reportedError: error,
      observed,
      healthOutput: this.#healthOutput(observed),
      isUnprepared: !this.#isPrepared,
      wasFoundExited: this.#firstObserved === "exited",
      readiness: this.#checks?.readiness(),
      role: this.#checks?.role(),
      reportedRole: role,
      answers: this.#checks?.answers(),
      reportedAnswers: answers,
      launches: this.#ports.launches(this.#desired === "gone" ? undefined : this.#assignment),
    });
  }

  async #execute(
    step: Exclude<Step, { kind: "wait" | "forget" }>,
    signal: AbortSignal,
  ): Promise<void> {
    const { engine, logs } = this.#ports;
    switch (step.kind) {
      case "report":
        await this.#reportEnd(step.change);
        return;
      case "prepare":
        await this.#launch(() => this.#prepare(signal));
        return;
      case "start": {
        const saved = this.#ports.beforeStart?.(this.#assignment as Assignment, signal);
        // The task may be stopped meanwhile, so the next round decides again.
        await (saved ?? this.#launch(() => engine.start(this.taskId, signal)));
        return;
      }
      case "stop":
        this.#observed = await engine.stop(this.taskId, this.#stopOptions(), signal);
        // The event of this very end needs no second inspection.
        if (this.#observed.kind === "exited") this.#eventsSeen = this.#events;
        return;
      case "remove":
        this.#keepLog();
        if (logs !== undefined && !(await logs.flush(this.taskId)))
          throw new EngineUnavailableError("the task's log is not copied yet");
        await engine.remove(this.taskId, signal);
        this.#observed = undefined;
        return;
    }
  }

  /** A refusal by the engine ends the task; an unavailable engine does not. */
  async #launch(act: () => Promise<TaskObservation>): Promise<void> {
    try {
      this.#observed = await act();
    } catch (cause) {
      if (!(cause instanceof ClusterError) || cause instanceof EngineUnavailableError) throw cause;
      const before = this.#observed ?? { kind: "absent" };
      const { state } = this.#ports.status(this.taskId);
      // A failed start quotes the command. Earlier refusals name images, which a variable often repeats.
      const error = state === "starting" ? this.#masked(cause.message) : cause.message;
      await this.#reportEnd(refusedStatus(state, before, error));
      // The container may run nevertheless, as a router does that has not answered in time.
      if (state === "starting") this.#observed = undefined;
    }
  }

  #healthOutput(observed: TaskObservation): string | undefined {
    if (observed.kind !== "running" || observed.failedCheck === undefined) return undefined;
    const { exitCode, output, variables } = observed.failedCheck;
    return describeFailedCheck(exitCode, maskOutput(output, variables, this.#assignment));
  }

  #masked(message: string): string {
    const spec = this.#assignment?.template?.template.ContainerSpec;
    const secrets = secretsToMask(this.#assignment?.dependencies?.secrets);
    return maskVariables(message, [...secrets, ...variablesToMask(spec)]);
  }

  /**
   * The preparation is aborted when the task should no longer run: pulling an image may take
   * minutes.
   */
  async #prepare(signal: AbortSignal): Promise<TaskObservation> {
    using preparing = childController(signal);
    this.#preparing = preparing;
    try {
      const observed = await this.#ports.engine.prepare(this.#taskRun(), preparing.signal);
      this.#isPrepared = true;
      return observed;
    } finally {
      this.#preparing = undefined;
    }
  }

  #setDesired(desired: DesiredTaskState): void {
    this.#desired = desired;
    if (desired === "gone" || !shouldRun(desired)) {
      this.#preparing?.abort(new PreemptedError());
    }
    this.trigger();
  }

  async #reportEnd(change: StatusChange): Promise<void> {
    this.#report(change);
    if (this.#observed?.kind === "exited") this.#keepLog();
    await this.#ports.engine.release?.(this.taskId);
  }

  #keepLog(): void {
    const { clock, logs, status } = this.#ports;
    if (logs === undefined || this.#assignment === undefined) return;
    const task = endedTask(this.#assignment, status(this.taskId), clock.wallMs());
    if (task !== undefined)
      logs.taskEnded({ ...task, serviceName: this.#serviceName ?? task.serviceName });
  }

  #report(change: StatusChange): void {
    const { clock, logger, report } = this.#ports;
    const { taskId } = this;
    if (change.error === undefined)
      logger.debug({ taskId, state: change.state }, "task state changed");
    else if (change.notReady !== undefined)
      logger.info({ taskId, reason: change.error }, "task is not ready");
    else {
      const message = isTerminal(change.state) ? "task failed" : "task is unhealthy";
      logger.warn({ taskId, state: change.state, error: change.error }, message);
    }
    report(taskId, { atMs: clock.wallMs(), ...change });
  }

  #stepFailed(cause: unknown, delayMs: number): void {
    const { logger } = this.#ports;
    if (!(cause instanceof ClusterError)) {
      logger.error({ taskId: this.taskId, error: cause, delayMs }, "task step failed, retrying");
      return;
    }
    const fields = { taskId: this.taskId, reason: cause.message, delayMs };
    // The agent logs an unavailable engine once; its tasks only log it at debug level.
    if (cause instanceof EngineUnavailableError)
      logger.debug(fields, "engine unavailable, retrying");
    else logger.warn(fields, "engine operation failed, retrying");
  }

  #taskRun(): TaskRun {
    const { taskId } = this;
    // The state machine prepares only assigned tasks.
    const { task, template, dependencies, registryAuths } = this.#assignment as Assignment;
    const { addresses, generics, inheritedVolumes, serviceId, slot, revision } = task;
    const networkIds = addresses?.map(({ networkId }) => networkId);
    if (template === undefined) {
      throw new TaskRefusedError(`revision ${revision} of service ${serviceId} not found`);
    }
    const hostPorts = template.hostPorts ?? [];
    return {
      taskId,
      serviceId,
      slot,
      template: withTaskEnvironment(template, task),
      hostPorts,
      ...(networkIds && { networkIds }),
      ...(dependencies && { dependencies }),
      ...(generics && { generics }),
      ...(inheritedVolumes && { inheritedVolumes }),
      ...(registryAuths && { registryAuths }),
    };
  }

  #stopOptions(): StopOptions {
    return stopOptionsOf(this.#assignment, this.#stopWithinMs);
  }
}

/** The running step was aborted because the desired state changed. */
class PreemptedError extends Error {}
