/**
 * The task runners of this node: one per assigned or leftover task, removed when nothing is left of
 * the task. Holds back new launches until a complete assignment has arrived, and while
 * their volumes have a hold.
 */
import { setMaxListeners } from "node:events";

import { whenAborted } from "../../shared/async/signals.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Task, TaskStatus } from "../../shared/model/task.js";
import { isTerminal } from "../../shared/model/task-state.js";
import { ABSENT } from "../engine/core/observation.js";
import type { VolumeHolds } from "../volumes/volume-holds.js";
import type { Assignment } from "./core/apply-assignments.js";
import { mountsHeldVolume, precedes } from "./core/held-tasks.js";
import type { TaskStepInput } from "./core/task-machine.js";
import type { StatusReporter } from "./status-reporter.js";
import { type RunnerPorts, TaskRunner } from "./task-runner.js";

export interface SharedRunnerPorts extends Pick<
  RunnerPorts,
  "engine" | "clock" | "random" | "logger" | "logs" | "beforeStart"
> {
  readonly holds?: VolumeHolds | undefined;
  /** Returns the host's description, which fills the placeholders in the names of volumes. */
  readonly host?: () => NodeDescription | undefined;
}

/** Status of a container without a known task. */
const NOTHING_REPORTED: TaskStatus = { state: "new", atMs: 0, message: "" };

export class RunnerSet {
  readonly #ports: RunnerPorts & SharedRunnerPorts;
  readonly #reporter: StatusReporter;
  readonly #runners = new Map<TaskId, TaskRunner>();
  /** The tasks that wait for a hold, or after it for the end of their predecessors. */
  readonly #held = new Set<TaskId>();
  readonly #active = new Set<Promise<void>>();
  /**
   * The tasks that the engine has, undefined before its first answer. A task that is not among them
   * needs no inspection before it is prepared.
   */
  #onEngine: ReadonlySet<TaskId> | undefined;
  #launches: "allow" | "hold" = "hold";
  /**
   * This controller stays aborted: an assignment that was still being stored can arrive after `run`
   * has ended.
   */
  readonly #stop = new AbortController();
  #fail: (cause: unknown) => void = () => undefined;
  readonly #failed: Promise<never>;

  constructor(ports: SharedRunnerPorts, reporter: StatusReporter) {
    this.#ports = {
      ...ports,
      status: (taskId) => reporter.current(taskId) ?? NOTHING_REPORTED,
      report: (taskId, status) => {
        reporter.report(taskId, status);
        if (isTerminal(status.state)) this.#triggerHeld();
      },
      launches: (assignment) => this.#launchesOf(assignment),
      onTriggered: (runner) => this.#start(runner),
    };
    this.#reporter = reporter;
    ports.holds?.onChange(() => this.#triggerHeld());
    // One listener per active runner; Node.js warns of a leak above ten.
    setMaxListeners(0, this.#stop.signal);
    this.#failed = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    this.#failed.catch(() => undefined); // reported by `run`
  }

  /**
   * Runs until `signal` aborts; then every runner ends and leaves its task as it is.
   * @throws the error of a runner.
   */
  async run(signal: AbortSignal): Promise<void> {
    try {
      await Promise.race([whenAborted(signal), this.#failed]);
    } finally {
      this.#stop.abort(signal.reason);
      await Promise.all(this.#active);
    }
  }

  /** Updates the set of tasks that the engine has. All of them are inspected again. */
  syncWithEngine(present: readonly TaskId[]): void {
    this.#onEngine = new Set(present);
    for (const runner of this.#runners.values()) runner.observationChanged();
    this.#removeLeftovers();
  }

  engineLost(): void {
    for (const runner of this.#runners.values()) runner.engineLost();
  }

  /** @param withinMs upper limit for stopping the task, set if it already runs on another node */
  assign(assignment: Assignment, withinMs?: number): void {
    const taskId = assignment.task.id;
    (this.#runners.get(taskId) ?? this.#add(taskId, assignment)).assign(assignment, withinMs);
  }

  /** @param withinMs as in `assign` */
  unassign(taskId: TaskId, withinMs?: number): void {
    this.#runners.get(taskId)?.unassign(withinMs);
  }

  /**
   * A complete assignment has arrived: new tasks may start, and tasks that it does not contain are
   * removed.
   */
  allowLaunches(): void {
    this.#launches = "allow";
    for (const runner of this.#runners.values()) runner.trigger();
    this.#removeLeftovers();
  }

  taskChanged(taskId: TaskId): void {
    this.#runners.get(taskId)?.observationChanged();
  }

  #launchesOf(assignment: Assignment | undefined): TaskStepInput["launches"] {
    if (this.#launches === "hold" || assignment === undefined) return this.#launches;
    const { holds, host } = this.#ports;
    const { task } = assignment;
    if (!mountsHeldVolume(assignment, holds?.heldNames() ?? [], host?.())) {
      if (task.holdId === undefined || task.desired !== "ready") return "allow";
      if (holds?.hasLapsed(task.holdId) === true && this.#endPredecessors(task) === "ended")
        return "resume";
    }
    this.#held.add(task.id);
    return "hold";
  }

  /**
   * Shuts down the tasks that `successor` replaces. The manager sends their order to stop only once
   * no host routes to them, so the order may have been lost with the manager.
   */
  #endPredecessors(successor: Task): "ended" | "stopping" {
    const remaining = [...this.#runners.values()].filter(
      ({ task }) =>
        task !== undefined &&
        precedes(task, successor) &&
        !isTerminal(this.#ports.status(task.id).state),
    );
    for (const runner of remaining) runner.shutDown();
    return remaining.length === 0 ? "ended" : "stopping";
  }

  #triggerHeld(): void {
    for (const taskId of this.#held) this.#runners.get(taskId)?.trigger();
    this.#held.clear();
  }

  #removeLeftovers(): void {
    if (this.#launches === "hold") return;
    for (const taskId of this.#onEngine ?? []) {
      if (!this.#runners.has(taskId)) this.#add(taskId, undefined).trigger();
    }
  }

  #add(taskId: TaskId, assignment: Assignment | undefined): TaskRunner {
    const observed = this.#onEngine?.has(taskId) === false ? ABSENT : undefined;
    const runner = new TaskRunner(taskId, this.#ports, { assignment, observed });
    this.#runners.set(taskId, runner);
    return runner;
  }

  #start(runner: TaskRunner): void {
    const active = this.#runUntilIdle(runner);
    this.#active.add(active);
    void active.then(() => this.#active.delete(active));
  }

  async #runUntilIdle(runner: TaskRunner): Promise<void> {
    const { signal } = this.#stop;
    try {
      if ((await runner.run(signal)) === "idle" || signal.aborted) return;
      this.#runners.delete(runner.taskId);
      this.#reporter.remove(runner.taskId);
      this.#triggerHeld();
    } catch (cause) {
      if (!signal.aborted) this.#fail(cause);
    }
  }
}
