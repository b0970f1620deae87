/**
 * The agent of one node: receives assignments from the managers, runs one task runner per task, and
 * reports task statuses. Created and run by `node/`.
 *
 * Invariants:
 * - No new task starts before the first complete assignment since the agent started.
 * - The loss of a manager, a session or the agent itself never stops a task.
 */
import { setMaxListeners } from "node:events";

import { runConcurrently } from "../../shared/async/run-concurrently.js";
import type {
  DirectoryUse,
  DiskDescription,
  NodeDescription,
  PortsDescription,
  ReleaseDescription,
  ReportedVolumes,
} from "../../shared/docker-api/node-spec.js";
import type { PoolDescription } from "../../shared/docker-api/pool.js";
import type { GenericResource } from "../../shared/docker-api/resources.js";
import type { TLSInfo } from "../../shared/docker-api/tls-info.js";
import { assert } from "../../shared/errors/assert.js";
import { requestedMinimum } from "../../shared/model/availability.js";
import type { EngineHealth } from "../../shared/model/engine-health.js";
import { compareFences, LOWEST_FENCE } from "../../shared/model/fence.js";
import type { TaskId } from "../../shared/model/ids.js";
import { type ImageRequest, imageRequestOf } from "../../shared/model/image-request.js";
import type { RouterReport } from "../../shared/model/route-table.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import { shouldRun } from "../../shared/model/task-state.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Engine } from "../engine/engine.js";
import type { LogKeeper } from "../logs/log-keeper.js";
import type { AssignedPool } from "../volumes/assigned-pool.js";
import type { VolumeHolds } from "../volumes/volume-holds.js";
import type { AgentStorage } from "./agent-storage.js";
import { AssignmentHandler, type NetworkReconciler } from "./assignment-handler.js";
import type { Assignment } from "./core/apply-assignments.js";
import { usesOf, withTarget, withUses } from "./core/directory-uses.js";
import { overrideDescription } from "./core/override-description.js";
import type { DirectoryStorage } from "./directory-file.js";
import { EngineMonitor } from "./engine-monitor.js";
import {
  ManagerSessions,
  type ManagerSessionsOptions,
  type SessionState,
} from "./manager-sessions.js";
import { RunnerSet } from "./runner-set.js";
import { StatusReporter } from "./status-reporter.js";
import { stopOptionsOf } from "./stop-options.js";

export interface AgentOptions extends ManagerSessionsOptions {
  readonly engine: Engine;
  /** Overrides the host name that the engine reports. */
  readonly hostname?: string;
  /** Added to the generic resources that the engine reports; replaces those of the same kind. */
  readonly generics?: readonly GenericResource[];
  readonly release?: ReleaseDescription;
  /**
   * Adds to the host's description how it is protected from its tasks. Call `hostChanged` when this
   * or one of the next five functions has another result.
   */
  readonly protection?: { describe(described: NodeDescription): NodeDescription };
  /** Describes the disks that are short of space; undefined if none is. */
  readonly disk?: () => DiskDescription | undefined;
  readonly describePool?: () => PoolDescription;
  /** Since when the host needs a reboot; undefined if it needs none. */
  readonly rebootDueSince?: () => string | undefined;
  /** The host's rounds and snapshots; undefined if it has none. */
  readonly replications?: () => NodeDescription["Replications"];
  /** The host's local volumes, with their slots; undefined if not known. */
  readonly volumes?: () => ReportedVolumes | undefined;
  /** Describes the host's ports. */
  readonly ports?: () => PortsDescription;
  /** Describes this host's certificate. */
  readonly tls?: () => TLSInfo;
  /**
   * Applies the managers' network state to this host; absent where the host has no cluster
   * networks.
   */
  readonly networks?: NetworkReconciler;
  /** The holds on the host's volumes, which end with `run`. Absent if the host has no volumes. */
  readonly holds?: VolumeHolds;
  /** Gets what the assignments say about the host's pool, once they are stored. */
  readonly pool?: AssignedPool;
  /** Absent if the host does not report the uses of its directories. */
  readonly directories?: DirectoryStorage;
  /** Keeps the logs of ended tasks. If it is absent, logs are removed with their tasks. */
  readonly logs?: LogKeeper;
  /** Owned by this agent; no other process may use it. */
  readonly storage: AgentStorage;
}

/**
 * How long to wait for the engine's description before the first session. Without it, the agent
 * registers the node with its engine reported as away.
 */
const ENGINE_TIMEOUT_MS = 1_000;
/**
 * A node that has just joined waits longer: no task depends on it, and its user expects it ready.
 */
const NEW_NODE_ENGINE_TIMEOUT_MS = 3_000;

export class Agent {
  readonly #options: AgentOptions;
  readonly #logger: Logger;
  readonly #assignments: AssignmentHandler;
  readonly #sessions: ManagerSessions;
  /** The engine's last description of the host. */
  #engineDescription: NodeDescription | undefined;
  #description: NodeDescription | undefined;
  #directoryUses: readonly DirectoryUse[] = [];
  #monitor: EngineMonitor | undefined;
  #activity: "idle" | "running" | "leaving" = "idle";

  constructor(options: AgentOptions) {
    const { holds, networks, pool, storage } = options;
    const logger = options.logger.child({ part: "agent" });
    this.#options = options;
    this.#logger = logger;
    this.#assignments = new AssignmentHandler({
      storage,
      holds,
      pool,
      ...(networks && { networks }),
      onNetworksApplied: (fence, busy) => this.#sessions.sendApplied(fence, busy),
      logger,
    });
    this.#sessions = new ManagerSessions({ ...options, logger }, this.#assignments);
  }

  get state(): SessionState {
    return this.#sessions.state;
  }

  /** See `ManagerSessions.managers`. */
  get managers(): readonly string[] {
    return this.#sessions.managers;
  }

  /** Undefined before the agent runs. */
  get engineHealth(): EngineHealth | undefined {
    return this.#monitor?.health;
  }

  get tasks(): ReadonlyMap<TaskId, Assignment> {
    return this.#assignments.assignments.tasks;
  }

  /** The name of the service of a task that is assigned to this node. */
  serviceOf(taskId: TaskId): string | undefined {
    return this.#assignments.assignments.tasks.get(taskId)?.template?.serviceName;
  }

  /** The name of a service with a minimum of ready tasks, if one should have a task on this node. */
  get serviceWithMinimum(): string | undefined {
    return [...this.#assignments.assignments.tasks.values()].find(
      ({ task, template }) =>
        shouldRun(task.desired) && requestedMinimum({ Labels: { ...template?.serviceLabels } }) > 0,
    )?.template?.serviceName;
  }

  /** Whether the managers have ordered the end of a task that is assigned to this node. */
  isShutDown(taskId: TaskId): boolean {
    const desired = this.#assignments.assignments.tasks.get(taskId)?.task.desired;
    return desired !== undefined && !shouldRun(desired);
  }

  /**
   * Whether the managers have ordered a task to shut down, rather than be removed with its service.
   */
  isRetired(taskId: TaskId): boolean {
    return this.#assignments.assignments.tasks.get(taskId)?.task.desired === "shutdown";
  }

  /** See `EngineMonitor.checkAgeMs`; 0 while the agent is not running. */
  get engineCheckAgeMs(): number {
    return this.#monitor?.checkAgeMs ?? 0;
  }

  /**
   * Runs until `signal` aborts, then resolves. Tasks keep running; the next agent adopts them.
   * @throws NodeRemovedError if the node was removed; the caller then stops its tasks with `leave`.
   * @throws if the stored state cannot be read, or on a bug.
   */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    assert(this.#activity === "idle", "the agent is already running or leaving");
    this.#activity = "running";
    const { engine, clock, directories, holds, logs, random, storage } = this.#options;
    const reporter = new StatusReporter(() => {
      storage.saveStatuses(() => reporter.toStored());
      this.#sessions.sendStatuses(reporter);
    });
    const runners = new RunnerSet(
      {
        engine,
        clock,
        random,
        holds,
        logs,
        host: () => this.#description,
        beforeStart: (assignment, until) => this.#rememberDirectories(assignment, until),
        logger: this.#logger,
      },
      reporter,
    );
    const monitor = this.#monitorEngine(runners);
    this.#monitor = monitor;
    try {
      await this.#assignments.restore(reporter);
      if (directories !== undefined) this.#directoryUses = await directories.load();
      for (const assignment of this.#assignments.assignments.tasks.values()) {
        const { task, template } = assignment;
        reporter.merge(task.id, task.status);
        if (template && reporter.current(task.id)?.state === "running")
          engine.images?.markPulled(imageRequestOf(template));
        runners.assign(assignment);
      }
      await runConcurrently(signal, [
        (until) => runners.run(until),
        (until) => monitor.run(until),
        async (until) => {
          const isNew = compareFences(this.#assignments.assignments.fence, LOWEST_FENCE) === 0;
          await monitor.waitForFirstResult(
            isNew ? NEW_NODE_ENGINE_TIMEOUT_MS : ENGINE_TIMEOUT_MS,
            until,
          );
          const prefetch = (image: ImageRequest): void =>
            void engine.images?.prefetch(image, until);
          const prefetchNetwork = (networkId: string): void =>
            void engine.networks?.prefetch(networkId, until);
          const context = { runners, reporter, monitor, prefetch, prefetchNetwork };
          await this.#sessions.run(context, until);
        },
      ]);
    } catch (cause) {
      if (!signal.aborted || cause !== signal.reason) throw cause;
    } finally {
      this.#monitor = undefined;
      holds?.close();
      await this.#assignments.idle();
      await storage.flush();
      this.#activity = "idle";
    }
  }

  /**
   * Stops and removes every task of this node and deletes the stored state. Must not be called
   * while `run` is active.
   * @throws EngineUnavailableError if the engine is away; the call can be repeated.
   */
  async leave({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    assert(this.#activity === "idle", "leave must not be called while the agent is running");
    this.#activity = "leaving";
    const { engine, storage } = this.#options;
    try {
      await this.#assignments.restore(new StatusReporter(() => undefined));
      const taskIds = await engine.list(signal);
      // One listener per task; Node.js warns of a leak above ten.
      setMaxListeners(0, signal);
      this.#logger.info(
        { tasks: taskIds.length },
        "leaving the cluster: stopping all tasks of this node",
      );
      await Promise.all(
        taskIds.map(async (taskId) => {
          const assignment = this.#assignments.assignments.tasks.get(taskId);
          await engine.stop(taskId, stopOptionsOf(assignment), signal);
          await engine.remove(taskId, signal);
        }),
      );
      await storage.clear();
      this.#options.pool?.set(undefined);
    } finally {
      this.#activity = "idle";
    }
  }

  /** Reports changes of the host's disk, volumes and certificate. */
  hostChanged(): void {
    // Before the engine has answered, the change is left to the first description.
    if (this.#engineDescription !== undefined) this.#describeHost(this.#engineDescription);
  }

  reportRouter(report: RouterReport): void {
    this.#sessions.sendRouterReport(report);
  }

  /** @returns undefined if there is nothing to store */
  #rememberDirectories(assignment: Assignment, signal: AbortSignal): Promise<void> | undefined {
    const { directories } = this.#options;
    if (directories === undefined) return undefined;
    const { epoch } = this.#assignments.assignments.fence;
    const uses = usesOf(assignment, epoch, this.#description);
    const isKnown = withUses(this.#directoryUses, uses) === this.#directoryUses;
    return isKnown ? undefined : this.#addUses(uses, directories, signal);
  }

  async #addUses(
    uses: readonly DirectoryUse[],
    directories: DirectoryStorage,
    signal: AbortSignal,
  ): Promise<void> {
    const checked = await Promise.all(
      uses.map(async (use) =>
        use.OnNetwork === true
          ? withTarget(use, await directories.resolve(use.Path, signal), this.#description)
          : use,
      ),
    );
    signal.throwIfAborted();
    this.#directoryUses = withUses(this.#directoryUses, checked);
    this.hostChanged();
    await directories.save(this.#directoryUses, signal);
  }

  #monitorEngine(runners: RunnerSet): EngineMonitor {
    const { engine, clock, random } = this.#options;
    return new EngineMonitor({
      engine,
      clock,
      random: random.fork("engine-monitor"),
      logger: this.#logger,
      resync: (signal) => this.#inspectEngine(runners, signal),
      taskChanged: (taskId) => runners.taskChanged(taskId),
      onHealth: (health) => {
        if (health.kind === "away") runners.engineLost();
        this.#sessions.sendHost();
      },
    });
  }

  async #inspectEngine(runners: RunnerSet, signal: AbortSignal): Promise<void> {
    const { engine } = this.#options;
    this.#describeHost(await engine.describe(signal));
    runners.syncWithEngine(await engine.list(signal));
  }

  #describeHost(described: NodeDescription): void {
    this.#engineDescription = described;
    const { disk, ports, protection, tls, volumes } = this.#options;
    const description = overrideDescription(protection?.describe(described) ?? described, {
      ...this.#options,
      disk: disk?.(),
      rebootDueSince: this.#options.rebootDueSince?.(),
      pool: this.#options.describePool?.(),
      replications: this.#options.replications?.(),
      ports: ports?.(),
      volumes: volumes?.(),
      directoryUses: this.#directoryUses,
      tls: tls?.(),
    });
    if (canonicalText(description) === canonicalText(this.#description)) return;
    this.#description = description;
    this.#sessions.sendDescription(description);
  }
}
