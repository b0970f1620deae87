/**
 * An in-memory engine for simulations. Operations take time, may be refused, and their result may
 * be lost after they took effect, as when an engine is killed. Tests can make containers exit, fail
 * their health check or disappear.
 */
import type {
  EncryptionDescription,
  NetworkFault,
  NodeDescription,
} from "../../shared/docker-api/node-spec.js";
import {
  EngineUnavailableError,
  ImageUnavailableError,
  TaskRefusedError,
} from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Random } from "../../shared/ports/random.js";
import { ABSENT, type Health, type TaskObservation } from "../../worker/engine/core/observation.js";
import type {
  Engine,
  EngineEvent,
  ProbedTask,
  Prober,
  StopOptions,
  TaskRun,
} from "../../worker/engine/engine.js";
import { type ContainerBehaviour, DEFAULT_BEHAVIOUR } from "./container-behaviour.js";

/** Maximum duration of an operation. */
const OPERATION_MS = 40;
const PER_MILLE = 1000;

export interface SimulatedFaults {
  /** Of 1000 operations, how many take effect without returning a result. */
  readonly lostAnswersPerMille: number;
  /** Of 1000 operations, how many are refused permanently. */
  readonly refusalsPerMille: number;
}

export interface EngineOperation {
  readonly kind: "prepare" | "start" | "stop" | "remove";
  readonly taskId: TaskId;
}

export class SimulatedEngine implements Engine {
  /** Executed operations, in order. */
  readonly operations: EngineOperation[] = [];
  /** The containers that have passed a readiness check. */
  readonly everReady = new Set<TaskId>();
  /** Called when an operation takes effect. */
  onOperation: (act: EngineOperation) => void = () => undefined;
  faults: SimulatedFaults;
  /** `hung`: accepts requests, and answers them once it is `there` again. */
  availability: "there" | "away" | "hung" = "there";
  /** Behaviour of a task's container; called when it is prepared. */
  behaviourOf: (run: TaskRun) => ContainerBehaviour = () => DEFAULT_BEHAVIOUR;
  /** Called when a container's process starts. */
  onStarted: (taskId: TaskId) => void = () => undefined;
  onStopSignal: (taskId: TaskId) => void = () => undefined;
  /** Called when a container runs and has passed its health check, if any. */
  onHealthy: (taskId: TaskId) => void = () => undefined;
  /** `full`: no container can be prepared. */
  disk: "room" | "full" = "room";
  /** The host's resources, as described when the engine connects. */
  description: NodeDescription = {
    Hostname: "simulated",
    Platform: { OS: "linux", Architecture: "x86_64" },
  };
  #networkFault: NetworkFault | undefined;
  #encryption: EncryptionDescription | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #tasks = new Map<TaskId, TaskObservation>();
  readonly #lives = new Map<TaskId, ContainerBehaviour>();
  readonly #startedMs = new Map<TaskId, number>();
  readonly #ill = new Set<TaskId>();
  readonly #delayedEvents: EngineEvent[] = [];
  readonly #listeners = new Set<(event: EngineEvent | "gone") => void>();

  constructor(clock: Clock, random: Random, faults: SimulatedFaults) {
    this.#clock = clock;
    this.#random = random;
    this.faults = faults;
  }

  /** The actual state of the container. */
  actualState(taskId: TaskId): TaskObservation {
    return this.#tasks.get(taskId) ?? ABSENT;
  }

  /** Also after its end, which no longer shows it. */
  hasBecomeUnhealthy(taskId: TaskId): boolean {
    return this.#ill.has(taskId);
  }

  /** For how long the container has not been ready; undefined if it is. */
  unreadyForMs(taskId: TaskId): number | undefined {
    const ageMs = this.#clock.nowMs() - (this.#startedMs.get(taskId) ?? Infinity);
    const period = this.#lifeOf(taskId).unready?.find(
      ({ fromMs, untilMs }) => fromMs <= ageMs && ageMs < untilMs,
    );
    return period && ageMs - period.fromMs;
  }

  /** What a container answers at `/primary`. */
  isPrimary: (taskId: TaskId) => boolean = () => false;

  /** What a container answers at its other paths. A test replaces this to play an outage. */
  httpStatusOf = (taskId: TaskId): number => this.#lifeOf(taskId).httpStatus ?? 200;

  readonly prober =
    ({ taskId }: ProbedTask): Prober =>
    async (probe, _timeoutMs, signal) => {
      await this.#answer(signal);
      if (probe.kind === "http" && probe.path === "/primary")
        return this.isPrimary(taskId) ? undefined : { reason: "http-status", detail: "standby" };
      if (this.unreadyForMs(taskId) !== undefined)
        return { reason: "command", detail: "simulated" };
      const status = this.httpStatusOf(taskId);
      if (probe.kind === "http" && status >= (probe.failsFrom ?? 400))
        return { reason: "http-status", detail: `it answers ${status}`, status };
      this.everReady.add(taskId);
      return undefined;
    };

  present(): TaskId[] {
    return [...this.#tasks.keys()];
  }

  /** The process exits, or is killed manually. */
  end(taskId: TaskId, exitCode: number): void {
    const now = this.actualState(taskId);
    if (now.kind !== "running") return;
    this.#become(taskId, { kind: "exited", containerId: now.containerId, exitCode });
  }

  setHealth(taskId: TaskId, health: Health): void {
    const now = this.actualState(taskId);
    if (now.kind !== "running") return;
    // An engine does not reset an unhealthy container.
    if (now.health === "unhealthy") return;
    if (health === "healthy") this.onHealthy(taskId);
    if (health === "unhealthy") this.#ill.add(taskId);
    this.#become(taskId, { ...now, health });
  }

  /** Removed manually. */
  removeManually(taskId: TaskId): void {
    if (this.#tasks.delete(taskId)) this.#emit({ kind: "task", taskId });
  }

  disconnect(): void {
    this.availability = "away";
    this.#emit("gone");
  }

  /** While it has a fault, the host prepares no task with networks. */
  setNetworkFault(fault: NetworkFault | undefined): void {
    this.#networkFault = fault;
    this.#emit({ kind: "resync" });
  }

  setEncryption(encryption: EncryptionDescription): void {
    this.#encryption = encryption;
    this.#emit({ kind: "resync" });
  }

  hang(): void {
    this.availability = "hung";
  }

  reconnect(): void {
    this.availability = "there";
    for (const event of this.#delayedEvents.splice(0)) this.#emit(event);
  }

  async ping(signal: AbortSignal): Promise<void> {
    await this.#answer(signal);
  }

  async describe(signal: AbortSignal): Promise<NodeDescription> {
    await this.#answer(signal);
    if (this.#networkFault === undefined && this.#encryption === undefined) return this.description;
    const Network = {
      ...this.description.Network,
      ...(this.#networkFault && { Fault: this.#networkFault }),
      ...(this.#encryption && { Encryption: this.#encryption }),
    };
    return { ...this.description, Network };
  }

  async prepare(run: TaskRun, signal: AbortSignal): Promise<TaskObservation> {
    const { taskId } = run;
    if (this.#networkFault !== undefined && (run.networkIds ?? []).length > 0)
      throw new EngineUnavailableError(`the networks of task ${taskId} are not set up yet`);
    const life = this.behaviourOf(run);
    if (life.prepareMs > 0) await this.#clock.sleep(life.prepareMs, signal);
    return await this.#act({ kind: "prepare", taskId }, signal, () => {
      if (this.actualState(taskId).kind !== "absent") return;
      if (life.image === "missing") throw new ImageUnavailableError("simulated");
      if (this.disk === "full") throw new TaskRefusedError("no space left on device");
      this.#lives.set(taskId, life);
      this.#tasks.set(taskId, { kind: "created", containerId: taskId });
    });
  }

  async start(taskId: TaskId, signal: AbortSignal): Promise<TaskObservation> {
    const { startMs } = this.#lifeOf(taskId);
    if (startMs > 0) await this.#clock.sleep(startMs, signal);
    return await this.#act({ kind: "start", taskId }, signal, () => {
      if (this.actualState(taskId).kind === "created") this.#begin(taskId);
    });
  }

  #begin(taskId: TaskId): void {
    const { healthy, unhealthyAfterMs, endsAfterMs, exitCode } = this.#lifeOf(taskId);
    const running = { kind: "running", containerId: taskId, pid: 1, ports: [] } as const;
    this.#tasks.set(taskId, { ...running, health: healthy === "at-once" ? "none" : "starting" });
    this.#startedMs.set(taskId, this.#clock.nowMs());
    this.onStarted(taskId);
    if (healthy === "at-once") this.onHealthy(taskId);
    if (typeof healthy !== "string") {
      this.#clock.after(healthy.afterMs, () => this.setHealth(taskId, "healthy"));
    }
    if (unhealthyAfterMs !== undefined) {
      this.#clock.after(unhealthyAfterMs, () => this.setHealth(taskId, "unhealthy"));
    }
    if (endsAfterMs !== undefined) this.#clock.after(endsAfterMs, () => this.end(taskId, exitCode));
  }

  #lifeOf(taskId: TaskId): ContainerBehaviour {
    return this.#lives.get(taskId) ?? DEFAULT_BEHAVIOUR;
  }

  async observe(taskId: TaskId, signal: AbortSignal): Promise<TaskObservation> {
    await this.#answer(signal);
    return this.actualState(taskId);
  }

  async stop(
    taskId: TaskId,
    { graceMs }: StopOptions,
    signal: AbortSignal,
  ): Promise<TaskObservation> {
    this.onStopSignal(taskId);
    const stopMs = Math.min(graceMs, this.#lifeOf(taskId).stopMs);
    const isRunning = this.actualState(taskId).kind === "running";
    if (isRunning && stopMs > 0) await this.#clock.sleep(stopMs, signal);
    return await this.#act({ kind: "stop", taskId }, signal, () => {
      this.end(taskId, 143);
    });
  }

  async remove(taskId: TaskId, signal: AbortSignal): Promise<void> {
    await this.#act({ kind: "remove", taskId }, signal, () => {
      this.#tasks.delete(taskId);
    });
  }

  async list(signal: AbortSignal): Promise<readonly TaskId[]> {
    await this.#answer(signal);
    return this.present();
  }

  async *events(signal: AbortSignal): AsyncIterable<EngineEvent> {
    await this.#answer(signal);
    const queue: (EngineEvent | "gone")[] = [{ kind: "resync" }];
    let wake: () => void = () => undefined;
    const listener = (event: EngineEvent | "gone"): void => {
      queue.push(event);
      wake();
    };
    const abort = (): void => {
      wake();
    };
    this.#listeners.add(listener);
    signal.addEventListener("abort", abort);
    try {
      while (!signal.aborted) {
        const event = queue.shift();
        if (event === "gone") throw new EngineUnavailableError("the engine went away");
        if (event !== undefined) yield event;
        else await new Promise<void>((resolve) => (wake = resolve));
      }
    } finally {
      this.#listeners.delete(listener);
      signal.removeEventListener("abort", abort);
    }
  }

  async #act(
    act: EngineOperation,
    signal: AbortSignal,
    effect: () => void,
  ): Promise<TaskObservation> {
    await this.#answer(signal);
    const launch = act.kind === "prepare" || act.kind === "start";
    if (launch && this.#isChosen(this.faults.refusalsPerMille)) {
      throw new TaskRefusedError(`simulated: ${act.kind} refused`);
    }
    effect();
    this.operations.push(act);
    this.onOperation(act);
    const lost = this.#isChosen(this.faults.lostAnswersPerMille);
    await this.#answer(signal);
    if (lost) throw new EngineUnavailableError("simulated: the answer was lost");
    return this.actualState(act.taskId);
  }

  async #answer(signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(this.#random.below(OPERATION_MS), signal);
    while (this.availability === "hung") await this.#clock.sleep(OPERATION_MS, signal);
    if (this.availability === "away") throw new EngineUnavailableError("simulated: engine away");
  }

  #isChosen(perMille: number): boolean {
    return this.#random.below(PER_MILLE) < perMille;
  }

  #become(taskId: TaskId, observed: TaskObservation): void {
    this.#tasks.set(taskId, observed);
    this.#emit({ kind: "task", taskId });
  }

  /** Events are lost while the engine is away, and delayed while it hangs. */
  #emit(event: EngineEvent | "gone"): void {
    if (event === "gone") this.#delayedEvents.length = 0;
    else if (this.availability === "hung") this.#delayedEvents.push(event);
    if (this.availability !== "there" && event !== "gone") return;
    for (const listener of this.#listeners) listener(event);
  }
}
