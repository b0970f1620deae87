/**
 * The fence in `skepd`: it decides which task is under which lease, stores that, and hands it to the renewer.
 *
 * Invariants:
 * - The state is durable before the renewer gets it, so no restart opens a gate.
 * - A container on a leased copy starts only after the kernel has its gate.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import { pause } from "../../../shared/async/signals.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { NodeDescription, ReportedVolumes } from "../../../shared/docker-api/node-spec.js";
import type { PoolDescription } from "../../../shared/docker-api/pool.js";
import { EngineUnavailableError, TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { PoolAssignments } from "../../../shared/model/standby/replication.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { TaskObservation } from "../../engine/core/observation.js";
import { delegateTo } from "../../engine/delegate.js";
import type { Engine } from "../../engine/engine.js";
import type { AssignedPool } from "../assigned-pool.js";
import {
  assignedCopies,
  type FenceInput,
  type FenceState,
  NO_FENCE,
  planFence,
  type VolumeUser,
  withLeasesInForce,
} from "./core/fence-state.js";
import { closedPlan, type RenewalPlan, renewalPlan } from "./core/gates.js";
import type { Fence } from "./fence.js";
import { TaskPresence } from "./task-presence.js";

/** One call at a time. */
export interface Renewer {
  /**
   * Starts the renewer if it does not run, and resolves once the kernel has the plan's gates.
   * @returns the ids of the leases that have had a grant
   */
  apply(plan: RenewalPlan, signal: AbortSignal): Promise<readonly string[]>;
  /** Ends the renewer, and removes all gates. It is cheap if there are none. */
  remove(signal: AbortSignal): Promise<void>;
}

export interface FenceStorage {
  read(): Promise<FenceState | undefined>;
  /** Resolves once the state is durable. */
  write(state: FenceState): Promise<void>;
}

export interface HostFenceOptions {
  readonly nodeId: NodeId;
  readonly hostname: string;
  readonly pool: Pick<AssignedPool, "current" | "onChange">;
  /** The assigned tasks. */
  readonly tasks: () => ReadonlyMap<TaskId, unknown>;
  /** Undefined if the task mounts no local volume. */
  readonly userOf: (taskId: TaskId, host: NodeDescription) => VolumeUser | undefined;
  /** `host:port` */
  readonly managers: () => readonly string[];
  /** Undefined until the engine has listed them. */
  readonly volumes: () => ReportedVolumes | undefined;
  /** Tests the host. It returns why the host cannot fence tasks, if so. */
  readonly probe: () => Promise<string | undefined>;
  /** Called when `describe` has another result. */
  readonly onChange: () => void;
  readonly renewer: Renewer;
  readonly storage: FenceStorage;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Each pass also shows that the renewer lives, and gives it the present certificate and managers. */
const PASS_PERIOD_MS = SECOND_MS;
/** A probe that has failed is repeated, because its cause may pass. */
const PROBE_PERIOD_MS = MINUTE_MS;

export class HostFence implements Fence {
  readonly #options: HostFenceOptions;
  readonly #passes = new Limiter(1);
  readonly #changes = new Wakeup();
  readonly #presence = new TaskPresence();
  readonly #starting = new Set<TaskId>();
  #host: NodeDescription;
  /** As it is stored. Undefined until it has been read. */
  #state: FenceState | undefined;
  #granted: ReadonlySet<string> = new Set();
  #isClosed = false;
  #isPassDue = false;
  #unavailableReason: string | undefined;

  constructor(options: HostFenceOptions) {
    this.#options = options;
    this.#host = { Hostname: options.hostname };
  }

  /** Adds why this host cannot fence tasks, unless its pool is unavailable anyway. */
  describe(pool: PoolDescription): PoolDescription {
    const reason = this.#unavailableReason;
    return { ...(reason !== undefined && { Unavailable: reason }), ...pool };
  }

  isInForce(leaseId: string): boolean {
    return this.#state?.inForce.includes(leaseId) === true;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#pass(new AbortController().signal);
  }

  /**
   * Runs until `signal` aborts. The renewer goes on after that.
   * @throws the error of the storage, if the state cannot be read
   */
  async run(signal: AbortSignal): Promise<void> {
    await this.#passes.run(() => this.#read());
    await Promise.all([this.#keepUpToDate(signal), this.#probe(signal)]);
  }

  async #probe(signal: AbortSignal): Promise<void> {
    const { clock, onChange, probe } = this.#options;
    do {
      const before = this.#unavailableReason;
      this.#unavailableReason = await probe();
      if (this.#unavailableReason !== before) onChange();
      if (this.#unavailableReason === undefined) return;
      await pause(clock, PROBE_PERIOD_MS, signal);
    } while (!signal.aborted);
  }

  async #keepUpToDate(signal: AbortSignal): Promise<void> {
    const { clock, logger, pool } = this.#options;
    const unsubscribe = pool.onChange(() => this.#requestPass());
    let lastFailure: string | undefined;
    do {
      this.#isPassDue = false;
      const failure = await this.#pass(signal).catch((error: unknown) => error as Error);
      if (failure && failure !== signal.reason && failure.message !== lastFailure)
        logger.warn({ error: failure }, "cannot update the fence");
      lastFailure = failure?.message;
      if (failure === undefined && this.#isDue()) continue;
      const isIdle = failure === undefined && isEmpty(this.#state ?? NO_FENCE);
      await (isIdle
        ? this.#changes.wait(signal)
        : this.#changes.waitAtMost(clock, PASS_PERIOD_MS, signal));
    } while (!signal.aborted);
    unsubscribe();
  }

  /** Removes the fence of a host that has left the cluster. Not while `run` is active. */
  async remove(signal: AbortSignal): Promise<void> {
    await this.#options.renewer.remove(signal);
    await this.#read();
    await this.#store(NO_FENCE);
  }

  /** An engine that starts a task on a leased copy only behind its gate, and shows the fence which tasks have ended. */
  guard(engine: Engine): Engine {
    return {
      ...delegateTo(engine),
      describe: async (signal) => {
        const description = await engine.describe(signal);
        this.#host = { ...description, Hostname: this.#options.hostname };
        return description;
      },
      list: async (signal) => {
        const taskIds = await engine.list(signal);
        this.#presence.listed(taskIds);
        return taskIds;
      },
      start: async (id, signal) => {
        await this.#beforeStart(id, signal);
        return this.#observed(id, await engine.start(id, signal));
      },
      observe: async (id, signal) => this.#observed(id, await engine.observe(id, signal)),
      stop: async (id, stop, signal) => this.#observed(id, await engine.stop(id, stop, signal)),
      remove: async (id, signal) => {
        await engine.remove(id, signal);
        this.#presence.delete(id);
      },
    };
  }

  /** A container that is only created may run soon, because the engine may still carry out an interrupted start. */
  #observed(taskId: TaskId, observation: TaskObservation): TaskObservation {
    const { kind } = observation;
    if (kind === "absent" || kind === "exited") this.#presence.delete(taskId);
    else this.#presence.add(taskId);
    return observation;
  }

  /** @throws TaskRefusedError, EngineUnavailableError */
  async #beforeStart(taskId: TaskId, signal: AbortSignal): Promise<void> {
    const { nodeId, pool, tasks, userOf } = this.#options;
    this.#presence.add(taskId);
    // The agent decides again, because the mounts of a task that was just removed are unknown.
    if (!tasks().has(taskId)) throw new EngineUnavailableError("the task is not assigned");
    const user = userOf(taskId, this.#host);
    if (user === undefined) return;
    if (this.#state === undefined) await this.#passOrRetry(signal);
    const assigned = pool.current ? assignedCopies({ nodeId, pool: pool.current }) : [];
    const leased = [...assigned, ...(this.#state?.copies ?? [])].find(({ name }) =>
      user.volumeNames.includes(name),
    );
    if (leased === undefined) return;
    if (user.refusal !== undefined)
      throw new TaskRefusedError(
        `the task cannot mount volume ${leased.name}, which has a standby: ${user.refusal}`,
      );
    this.#starting.add(taskId);
    try {
      await this.#passOrRetry(signal);
    } finally {
      this.#starting.delete(taskId);
    }
    if (!tasks().has(taskId)) throw new EngineUnavailableError("the task is not assigned");
  }

  async #passOrRetry(signal: AbortSignal): Promise<void> {
    try {
      await this.#pass(signal);
    } catch (cause) {
      signal.throwIfAborted();
      const message = `the task's fence is not in place: ${(cause as Error).message}`;
      throw new EngineUnavailableError(message, { cause });
    }
  }

  async #pass(signal: AbortSignal): Promise<undefined> {
    await this.#passes.run(async () => {
      const { managers, pool, renewer } = this.#options;
      const before = await this.#read();
      if (pool.current === undefined) return;
      const input = this.#input(pool.current);
      const planned = planFence(before, input);
      await this.#store(planned);
      if (isEmpty(planned) && !this.#mayGetLease(pool.current)) {
        await renewer.remove(signal);
        return;
      }
      const plan = this.#isClosed ? closedPlan(planned) : renewalPlan(planned, managers());
      const granted = await renewer.apply(plan, signal);
      if (granted.some((leaseId) => !this.#granted.has(leaseId))) this.#requestPass();
      this.#granted = new Set(granted);
      // The input is read again, because tasks may have started or ended meanwhile.
      const now = { ...this.#input(pool.current), pool: input.pool };
      if (this.#knowsAllTasks()) await this.#store(withLeasesInForce(planned, now));
    }, signal);
    return undefined;
  }

  /** The renewer is started in advance, because a takeover would wait for that. On a busy host, it takes seconds. */
  #mayGetLease({ currentCopies, replications }: PoolAssignments): boolean {
    const isAssigned = replications.length > 0 || currentCopies.length > 0;
    return isAssigned && this.#unavailableReason === undefined;
  }

  #input(pool: PoolAssignments): FenceInput {
    const { nodeId, tasks, userOf, volumes } = this.#options;
    const reported = volumes();
    return {
      nodeId,
      pool,
      users: [...tasks().keys()]
        .map((taskId) => userOf(taskId, this.#host))
        .filter((user) => user !== undefined),
      mayRun: (taskId) => this.#presence.mayRun(taskId),
      starting: this.#starting,
      granted: this.#granted,
      isReplaced: ({ copyId, name }) =>
        reported !== undefined && reported.VolumeDetails?.[name]?.ID !== copyId,
    };
  }

  /** A task without an assignment may mount anything until it has stopped. */
  #knowsAllTasks(): boolean {
    const { all } = this.#presence;
    const assigned = this.#options.tasks();
    return all !== undefined && [...all].every((taskId) => assigned.has(taskId));
  }

  async #read(): Promise<FenceState> {
    return (this.#state ??= (await this.#options.storage.read()) ?? NO_FENCE);
  }

  async #store(state: FenceState): Promise<void> {
    if (JSON.stringify(state) === JSON.stringify(this.#state)) return;
    const { logger, storage } = this.#options;
    await storage.write(state);
    const before = this.#state?.inForce ?? [];
    for (const leaseId of state.inForce.filter((id) => !before.includes(id))) {
      const copies = state.copies.filter(({ lease }) => lease.id === leaseId);
      const volumes = copies.map(({ name }) => name);
      logger.info({ leaseId, volumes }, "a lease came into force");
    }
    for (const leaseId of before.filter((id) => !state.inForce.includes(id)))
      logger.info({ leaseId }, "a lease is no longer assigned to this host");
    this.#state = state;
  }

  #requestPass(): void {
    this.#isPassDue = true;
    this.#changes.wake();
  }

  /** A function, because the value changes during awaits. */
  #isDue(): boolean {
    return this.#isPassDue;
  }
}

function isEmpty({ copies, tasks }: FenceState): boolean {
  return copies.length === 0 && tasks.length === 0;
}
