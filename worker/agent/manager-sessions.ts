/**
 * The agent's sessions with the managers: connects to one of them, fails over to the next, reports
 * this host's state, and passes received messages to the assignment handler. The end of a session
 * never stops a task.
 */
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Fence } from "../../shared/model/fence.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import type { NodeRole } from "../../shared/model/node.js";
import type { Probe, Reach } from "../../shared/model/probe.js";
import type { RouterReport, RouteTable } from "../../shared/model/route-table.js";
import type { TrustedRoots } from "../../shared/model/trusted-roots.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { StreamTarget } from "../../shared/rpc/stream-target.js";
import { OutdatedManagerError } from "./agent-errors.js";
import type { AssignmentHandler, RunningTasks } from "./assignment-handler.js";
import { PreferredManagers } from "./core/preferred-managers.js";
import type { EngineMonitor } from "./engine-monitor.js";
import { type AttemptOutcome, ManagerFailover } from "./manager-failover.js";
import { type ConnectionAttempt, ManagerSelector } from "./manager-selector.js";
import {
  type FailoverCallbacks,
  type HostReport,
  type ManagerStream,
  type Responsiveness,
  Session,
  type SessionHandlers,
} from "./session.js";
import type { StatusReporter } from "./status-reporter.js";

/**
 * The steps before `running` are sent after this delay. Most tasks run by then, so these steps do
 * not each cost a command in the Raft log.
 */
const PROGRESS_DELAY_MS = 500;

export interface ManagerSessionsOptions {
  /**
   * `host:port` of the managers to try first on a new node. Managers learned from the cluster are
   * stored and take precedence.
   */
  readonly managers: readonly string[];
  /** See `PreferredManagers`. */
  readonly preferredManagers?: readonly string[] | undefined;
  /** See `dispatcherConnector`. */
  readonly connect: (address: string) => ManagerStream;
  /**
   * Address that other nodes should use for this host, without a port. Default: the source address
   * that the managers see.
   */
  readonly address?: string;
  /**
   * Resolves once the host at `address` accepts a TCP connection; called before each session. See
   * `reachHost`.
   * @throws UnavailableError
   */
  readonly checkReachable: (address: string, signal: AbortSignal) => Promise<unknown>;
  /** Called whenever a session starts or ends. */
  readonly onState?: (state: SessionState) => void;
  /**
   * Called when the leader falls silent or responds again. It counts as silent while there is no
   * session.
   */
  readonly onLeader?: (responsiveness: Responsiveness) => void;
  /** Called with the node's desired role, at least once per session. */
  readonly onRole?: (role: NodeRole) => void;
  /** Called with the cluster's roots, at least once per session. Absent if this host cannot follow. */
  readonly onRoots?: (roots: TrustedRoots) => void;
  /** Called at least once per session while this node has a task of the router. */
  readonly onRoutes?: (table: RouteTable) => void;
  /** Opens a stream for log lines to a manager. Absent if this host cannot send any. */
  readonly onConnectLogs?: (target: StreamTarget) => void;
  readonly onConnectTunnel?: (target: StreamTarget) => void;
  /** Absent if this host has no volumes. */
  readonly onConnectVolume?: (target: StreamTarget) => void;
  /** Where this host answers probes, and how it probes others. Absent if it does neither. */
  readonly witness?: { readonly port: number; readonly probe: (probe: Probe) => Promise<Reach> };
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export type SessionState =
  | { readonly kind: "connected"; readonly address: string }
  /**
   * `reason`: why the last session ended or could not start. `unknown`: a manager has no record of
   * this node.
   */
  | { readonly kind: "searching"; readonly reason: string; readonly node?: "unknown" };

/** What the sessions of one run of the agent report, and whom they pass messages to. */
export interface SessionContext extends RunningTasks {
  readonly monitor: EngineMonitor;
  readonly prefetch: (image: ImageRequest) => void;
  readonly prefetchNetwork: (networkId: string) => void;
}

export class ManagerSessions {
  readonly #options: ManagerSessionsOptions;
  readonly #assignments: AssignmentHandler;
  /** Managers named by a non-leader. Also tried, but not stored. */
  #referrals: readonly string[] = [];
  /** Reported to the next leader, which then probes that host without waiting for it. */
  #silentManager: string | undefined;
  #progressTimer: Timer | undefined;
  #resultTimer: Timer | undefined;
  #description: NodeDescription | undefined;
  /** At most one of them is established. */
  readonly #sessions = new Set<Session>();
  #state: SessionState = { kind: "searching", reason: "not started" };

  constructor(options: ManagerSessionsOptions, assignments: AssignmentHandler) {
    this.#options = options;
    this.#assignments = assignments;
  }

  get state(): SessionState {
    return this.#state;
  }

  /**
   * `host:port` of the managers in the most recent list; before the first one, those of the
   * options.
   */
  get managers(): readonly string[] {
    const { managers } = this.#assignments;
    return managers.length > 0 ? managers : this.#options.managers;
  }

  /** Runs until `signal` aborts. @throws the signal's reason, NodeRemovedError, or on a bug */
  async run(context: SessionContext, signal: AbortSignal): Promise<void> {
    const { clock, random, managers, checkReachable, logger } = this.#options;
    const preferred = new PreferredManagers(this.#options.preferredManagers ?? []);
    const selector = new ManagerSelector(
      random,
      () => preferred.candidates(this.#assignments.managers, [...managers, ...this.#referrals]),
      () => Math.max(this.managers.length, this.#referrals.length),
    );
    const failover = new ManagerFailover({
      selector,
      clock,
      checkReachable,
      runSession: (attempt, callbacks, until) =>
        this.#runSession(attempt, callbacks, context, until),
      onSilent: (address) => {
        this.#silentManager = address;
        this.#options.onLeader?.(address === undefined ? "responsive" : "silent");
      },
      onEstablished: (address) => {
        preferred.sessionEstablished();
        this.#silentManager = undefined;
        this.#setState({ kind: "connected", address });
        logger.info({ manager: address }, "session with manager established");
      },
      onEnded: (address, cause, outcome) => {
        preferred.attemptEnded(address, this.#referrals);
        this.#sessionEnded(address, cause, outcome);
      },
    });
    await failover.run(signal);
  }

  sendStatuses({ pending }: StatusReporter): void {
    const { clock } = this.#options;
    const send = (): void => {
      this.#cancelStatusTimers();
      for (const session of this.#sessions) session.sendStatuses();
    };
    // The results of one turn of the event loop share a message.
    if (pending === "results") this.#resultTimer ??= clock.after(0, send);
    if (pending === "progress") this.#progressTimer ??= clock.after(PROGRESS_DELAY_MS, send);
  }

  /** The engine's availability has changed. */
  sendHost(): void {
    for (const session of this.#sessions) session.sendHost();
  }

  sendDescription(description: NodeDescription): void {
    this.#description = description;
    this.sendHost();
  }

  /** This host's network matches the message with this fence. */
  sendApplied(fence: Fence, busy: readonly TaskId[]): void {
    for (const session of this.#sessions) session.sendApplied(fence, busy);
  }

  sendRouterReport(report: RouterReport): void {
    for (const session of this.#sessions) session.sendRouterReport(report);
  }

  #cancelStatusTimers(): void {
    this.#progressTimer?.cancel();
    this.#resultTimer?.cancel();
    this.#progressTimer = this.#resultTimer = undefined;
  }

  async #runSession(
    { address, timeoutFactor, firstMessageTimeoutMs }: ConnectionAttempt,
    callbacks: FailoverCallbacks,
    context: SessionContext,
    signal: AbortSignal,
  ): Promise<never> {
    const {
      address: advertisedAddress,
      clock,
      connect,
      onConnectLogs,
      onConnectTunnel,
      onConnectVolume,
      onRoots,
      witness,
    } = this.#options;
    const hello = {
      fence: this.#assignments.assignments.fence,
      memory: this.#assignments.memory,
      images: "prefetch-with-options" as const,
      networks: "patch" as const,
      ...(advertisedAddress !== undefined && { address: advertisedAddress }),
      ...(onConnectLogs && { logs: "connect" as const }),
      ...(onConnectTunnel && { tunnels: "connect" as const }),
      ...(onConnectVolume && { volumes: "connect" as const }),
      ...(onRoots && { root: "follow" as const }),
      ...(witness && { probePort: witness.port }),
      ...(this.#silentManager !== undefined && { silentManager: this.#silentManager }),
    };
    const session = new Session({
      stream: connect(address),
      clock,
      reporter: context.reporter,
      hello,
      host: () => this.#hostReport(context.monitor),
      handlers: this.#handlers(context, callbacks),
      firstMessageTimeoutMs,
      timeoutFactor,
    });
    this.#sessions.add(session);
    try {
      return await session.run(signal);
    } finally {
      this.#sessions.delete(session);
    }
  }

  #hostReport({ health }: EngineMonitor): HostReport {
    return { engine: health, ...(this.#description && { description: this.#description }) };
  }

  #handlers(context: SessionContext, callbacks: FailoverCallbacks): SessionHandlers {
    const assignments = this.#assignments;
    return {
      ...callbacks,
      onWelcome: (fence) => assignments.handleWelcome(fence),
      onAssignments: (set) => assignments.handleAssignments(set, context),
      onPrefetch: context.prefetch,
      onPrefetchNetwork: context.prefetchNetwork,
      onDependencies: (dependencies) => assignments.handleDependencies(dependencies),
      onRemoved: (fence) => assignments.handleRemoval(fence),
      onManagers: async (addresses) => {
        await assignments.handleManagers(addresses);
        this.#referrals = [];
      },
      onRedirect: (addresses) => {
        this.#referrals = addresses;
      },
      probe: this.#options.witness?.probe,
      onRoutes: (table) => this.#options.onRoutes?.(table),
      onRole: (role) => this.#options.onRole?.(role),
      onRoots: (roots) => this.#options.onRoots?.(roots),
      onConnectLogs: (target) => this.#options.onConnectLogs?.(target),
      onConnectTunnel: (target) => this.#options.onConnectTunnel?.(target),
      onConnectVolume: (target) => this.#options.onConnectVolume?.(target),
    };
  }

  #sessionEnded(address: string, cause: unknown, outcome: AttemptOutcome): void {
    if (!(cause instanceof Error)) throw cause;
    const { logger } = this.#options;
    const fields = { manager: address, reason: cause.message };
    if (!(cause instanceof ClusterError)) {
      // A full disk, an unexpected message or a bug: tasks must not be affected.
      logger.error({ ...fields, error: cause }, "session failed; tasks keep running");
    } else if (outcome === "established") {
      logger.warn(fields, "session with manager ended, trying the next one; tasks keep running");
    } else {
      const level = cause instanceof OutdatedManagerError ? "warn" : "debug";
      logger[level](fields, "cannot establish a session with this manager");
    }
    // Another manager may refuse a session while the established one is only silent.
    if (outcome === "not-established" && this.#state.kind === "connected") return;
    const isUnknown = cause instanceof ClusterError && cause.code === "not-found";
    const reason = `${address}: ${cause.message}`;
    this.#setState({ kind: "searching", reason, ...(isUnknown && { node: "unknown" }) });
  }

  #setState(state: SessionState): void {
    this.#state = state;
    this.#options.onState?.(state);
    this.#options.onLeader?.(state.kind === "connected" ? "responsive" : "silent");
  }
}
