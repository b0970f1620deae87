/**
 * One session with one manager, from `hello` to its end. Ends if the manager stops responding or
 * its fence is lower than one already seen. `run` always ends by throwing the reason, which is
 * logged.
 */
import { onAbort } from "../../shared/async/signals.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import type { AssignmentSet, TaskDependencies } from "../../shared/model/assignment.js";
import type { EngineHealth } from "../../shared/model/engine-health.js";
import type { Fence } from "../../shared/model/fence.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import type { NodeRole } from "../../shared/model/node.js";
import type { Probe, Reach } from "../../shared/model/probe.js";
import type { RouterReport, RouteTable } from "../../shared/model/route-table.js";
import type { TrustedRoots } from "../../shared/model/trusted-roots.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { AgentMessage, ManagerMessage } from "../../shared/rpc/dispatcher-messages.js";
import type { StreamTarget } from "../../shared/rpc/stream-target.js";
import { FirstResponseTimeoutError, ManagerTimeoutError } from "./agent-errors.js";
import type { StatusReporter } from "./status-reporter.js";

/**
 * Silence after which an agent fails over to the next manager, unless the heartbeat period is
 * longer.
 */
const SILENCE_TIMEOUT_MS = 1_000;
/**
 * The first of the two silence timers runs for this share of the timeout. That exceeds a heartbeat
 * period, so the timer does not wake an idle process.
 */
const FIRST_TIMER_SHARE = 0.55;
/** Number of heartbeats that may stay unanswered. */
const MAX_UNANSWERED_HEARTBEATS = 2;
/** Used until the manager's welcome contains the period. */
const FIRST_HEARTBEAT_PERIOD_MS = 500;
/**
 * Number of received messages that may wait for the local disk. Enough that a slow disk is not
 * mistaken for a silent manager, and few enough that flow control reaches the manager.
 */
const MAX_QUEUED_MESSAGES = 16;

/** The part of a gRPC stream that a session uses. */
export interface ManagerStream {
  readonly messages: AsyncIterable<ManagerMessage>;
  send(message: AgentMessage): void;
  cancel(): void;
}

/** The events of a session that affect failover to another manager. */
export interface FailoverCallbacks {
  /** The manager's fence was accepted and stored. */
  readonly onEstablished: () => void;
  /** The manager has exceeded the usual silence timeout, or responds again. */
  readonly onResponsiveness: (responsiveness: Responsiveness) => void;
  readonly onClusterSize: (nodes: number) => void;
}

/**
 * Callbacks of a session. Messages are handled one at a time. When the session ends, the message
 * being handled is completed and the queued ones are dropped.
 */
export interface SessionHandlers extends FailoverCallbacks {
  /** @throws OutdatedManagerError */
  readonly onWelcome: (fence: Fence) => Promise<void>;
  /** @returns whether an earlier message was missed. @throws OutdatedManagerError */
  readonly onAssignments: (set: AssignmentSet) => Promise<"applied" | "gap">;
  /** Secrets and configs for the next assignments. */
  readonly onDependencies: (dependencies: TaskDependencies) => Promise<void>;
  /** @throws OutdatedManagerError, otherwise NodeRemovedError */
  readonly onRemoved: (fence: Fence) => Promise<never>;
  readonly onManagers: (addresses: readonly string[]) => Promise<void>;
  /** A manager that is not the leader sent the addresses of all managers that it knows. */
  readonly onRedirect: (addresses: readonly string[]) => void;
  /** Absent if this host is no witness. */
  readonly probe?: ((probe: Probe) => Promise<Reach>) | undefined;
  readonly onPrefetch: (image: ImageRequest) => void;
  readonly onPrefetchNetwork: (networkId: string) => void;
  readonly onRoutes: (table: RouteTable) => void;
  readonly onRole: (role: NodeRole) => void;
  readonly onRoots: (roots: TrustedRoots) => void;
  readonly onConnectLogs: (target: StreamTarget) => void;
  readonly onConnectTunnel: (target: StreamTarget) => void;
  readonly onConnectVolume: (target: StreamTarget) => void;
}

/** The host's state as reported to the managers. */
export interface HostReport {
  /** Absent until the engine has answered once. */
  readonly description?: NodeDescription;
  readonly engine: EngineHealth;
}

export type Responsiveness = "responsive" | "silent";

export interface SessionOptions {
  readonly stream: ManagerStream;
  readonly clock: Clock;
  readonly reporter: StatusReporter;
  readonly hello: Omit<Extract<AgentMessage, { kind: "hello" }>, "kind" | keyof HostReport>;
  readonly host: () => HostReport;
  readonly handlers: SessionHandlers;
  /**
   * Timeout for the manager's first message, including the connection setup. The welcome may take
   * longer, as long as heartbeats are answered.
   */
  readonly firstMessageTimeoutMs: number;
  /** Factor by which the manager may exceed the usual silence timeout while others are tried. */
  readonly timeoutFactor: number;
}

export class Session {
  readonly #options: SessionOptions;
  /**
   * Aborted with the reason when this side ends the session: for a timeout or an invalid message.
   */
  readonly #controller = new AbortController();
  #hasResponded = false;
  #responsiveness: Responsiveness = "responsive";
  #heartbeatPeriodMs = FIRST_HEARTBEAT_PERIOD_MS;
  #silenceTimer: Timer | undefined;
  #heartbeatTimer: Timer | undefined;
  /** Messages are handled in order, one at a time. */
  #handling: Promise<void> = Promise.resolve();
  #queued = 0;
  /** The host state that was last sent. */
  #sentHost: HostReport;
  #stage: "new" | "welcomed" | "established" | "ended" = "new";
  /** Increments are ignored until the requested complete set has arrived. */
  #resendAsked = false;
  /** A manager that has sent no routes may not know their reports. */
  #hasRoutes = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#sentHost = options.host();
  }

  /** @throws always: a ClusterError with the reason of the end, or the signal's reason. */
  async run(signal: AbortSignal): Promise<never> {
    const { stream, hello, reporter } = this.#options;
    const unlisten = onAbort(signal, () => stream.cancel());
    onAbort(this.#controller.signal, () => stream.cancel());
    try {
      signal.throwIfAborted();
      stream.send({ kind: "hello", ...hello, ...this.#sentHost });
      this.#scheduleHeartbeat();
      this.#restartSilenceTimer();
      for await (const message of stream.messages) {
        this.#silenceTimer?.cancel();
        await this.#receive(message);
        this.#restartSilenceTimer();
      }
      throw new UnavailableError("the manager ended the session");
    } catch (cause) {
      signal.throwIfAborted();
      this.#controller.signal.throwIfAborted();
      throw cause;
    } finally {
      unlisten();
      this.#silenceTimer?.cancel();
      this.#heartbeatTimer?.cancel();
      // Only one session at a time is established; this may be another attempt.
      if (this.#stage === "established") reporter.resetSent();
      this.#stage = "ended";
      stream.cancel();
    }
  }

  /** Sends pending statuses; call it whenever there is a new one. */
  sendStatuses(): void {
    if (this.#stage !== "established") return;
    const batch = this.#options.reporter.takeBatch();
    if (batch !== undefined) this.#options.stream.send({ kind: "statuses", ...batch });
  }

  /** Reports that the networks match the state that was sent with this fence. */
  sendApplied({ sequence }: Fence, busyTaskIds: readonly TaskId[]): void {
    if (this.#stage !== "established") return;
    this.#options.stream.send({ kind: "networks-applied", sequence, busyTaskIds });
  }

  sendRouterReport(report: RouterReport): void {
    if (this.#stage === "established" && this.#hasRoutes)
      this.#options.stream.send({ kind: "router-report", report });
  }

  /** Sends changes of the host's state; call it whenever it may have changed. */
  sendHost(): void {
    if (this.#hasEnded) return;
    const { stream, host } = this.#options;
    const { description, engine } = host();
    const previous = this.#sentHost;
    this.#sentHost = { engine, ...(description && { description }) };
    if (description !== undefined && description !== previous.description) {
      stream.send({ kind: "description", description });
    }
    if (engine !== previous.engine) stream.send({ kind: "engine", health: engine });
  }

  /**
   * Resolves once there is room for another message. A slow disk delays the handling, not the
   * receiving.
   */
  async #receive(message: ManagerMessage): Promise<void> {
    if (message.kind === "welcome") {
      this.#stage = "welcomed";
      this.#heartbeatPeriodMs = message.heartbeatPeriodMs;
    }
    this.#hasResponded = true;
    this.#setResponsiveness("responsive");
    if (message.kind === "heartbeat-received") {
      this.#setHeartbeatPeriod(message.heartbeatPeriodMs);
      if (message.clusterSize !== undefined)
        this.#options.handlers.onClusterSize(message.clusterSize);
      return;
    }
    if (message.kind === "probe") {
      this.#probe(message).catch((cause: unknown) => this.#controller.abort(cause));
      return;
    }
    if (this.#stage === "new" && message.kind === "managers") {
      this.#options.handlers.onRedirect(message.addresses);
      return;
    }
    if (this.#stage === "new" && message.kind !== "removed") {
      throw new UnavailableError(`the manager's first message was ${message.kind}, not welcome`);
    }
    this.#queued++;
    this.#handling = this.#handling
      .then(() => this.#handle(message))
      .then(
        () => {
          this.#queued--;
        },
        (cause: unknown) => this.#controller.abort(cause),
      );
    // The manager closes the stream after this message: it must be handled before that counts as
    // the reason.
    const isLast = message.kind === "removed";
    if (isLast || this.#queued >= MAX_QUEUED_MESSAGES) await this.#handling;
  }

  async #handle(
    message: Exclude<ManagerMessage, { kind: "heartbeat-received" | "probe" }>,
  ): Promise<void> {
    const { handlers, reporter } = this.#options;
    if (this.#hasEnded) return;
    switch (message.kind) {
      case "welcome":
        await handlers.onWelcome(message.fence);
        this.#establish();
        return;
      case "assignments":
        await this.#handleAssignments(message.set);
        return;
      case "dependencies":
        await handlers.onDependencies(message.dependencies);
        return;
      case "removed":
        await handlers.onRemoved(message.fence);
        return;
      case "managers":
        await handlers.onManagers(message.addresses);
        return;
      case "role":
        handlers.onRole(message.role);
        return;
      case "prefetch":
        handlers.onPrefetch(message.request);
        return;
      case "prefetch-network":
        handlers.onPrefetchNetwork(message.networkId);
        return;
      case "routes":
        this.#hasRoutes = true;
        handlers.onRoutes(JSON.parse(message.tableJson) as RouteTable);
        return;
      case "trust":
        handlers.onRoots(message);
        return;
      case "connect-logs":
        handlers.onConnectLogs(message);
        return;
      case "connect-tunnel":
        handlers.onConnectTunnel(message);
        return;
      case "connect-volume":
        handlers.onConnectVolume(message);
        return;
      case "statuses-stored":
        reporter.acknowledge(message.batch);
        return;
    }
  }

  async #probe(probe: Probe): Promise<void> {
    const reach = await this.#options.handlers.probe?.(probe);
    if (reach === undefined || this.#hasEnded) return;
    const { nodeId, probeId } = probe;
    this.#options.stream.send({ kind: "probe-result", probeId, nodeId, ...reach });
  }

  get #hasEnded(): boolean {
    return this.#stage === "ended" || this.#controller.signal.aborted;
  }

  #establish(): void {
    if (this.#hasEnded) return;
    this.#stage = "established";
    this.#options.handlers.onEstablished();
    this.sendStatuses();
  }

  /** The heartbeat period of the cluster may have changed: a shorter one applies immediately. */
  #setHeartbeatPeriod(periodMs = this.#heartbeatPeriodMs): void {
    if (periodMs === this.#heartbeatPeriodMs) return;
    this.#heartbeatPeriodMs = periodMs;
    this.#heartbeatTimer?.cancel();
    this.#scheduleHeartbeat();
  }

  /** Does not wait for the handling of messages: a slow disk must not make the node look dead. */
  #scheduleHeartbeat(): void {
    const { clock, stream } = this.#options;
    this.#heartbeatTimer = clock.after(this.#heartbeatPeriodMs, () => {
      stream.send({ kind: "heartbeat" });
      this.#scheduleHeartbeat();
    });
  }

  async #handleAssignments(set: AssignmentSet): Promise<void> {
    if (this.#resendAsked && set.kind === "incremental") return;
    const outcome = await this.#options.handlers.onAssignments(set);
    if (this.#hasEnded) return;
    this.#resendAsked = outcome === "gap";
    if (outcome === "gap") this.#options.stream.send({ kind: "resend-assignments" });
  }

  #setResponsiveness(responsiveness: Responsiveness): void {
    if (responsiveness === this.#responsiveness) return;
    this.#responsiveness = responsiveness;
    this.#options.handlers.onResponsiveness(responsiveness);
  }

  #restartSilenceTimer(): void {
    const { timeoutFactor, firstMessageTimeoutMs } = this.#options;
    const usualMs = Math.max(
      SILENCE_TIMEOUT_MS,
      MAX_UNANSWERED_HEARTBEATS * this.#heartbeatPeriodMs,
    );
    if (!this.#hasResponded) {
      this.#startSilenceTimer(firstMessageTimeoutMs, () => this.#timeOut(firstMessageTimeoutMs));
      return;
    }
    const limitMs = usualMs * timeoutFactor;
    this.#startSilenceTimer(usualMs, () => {
      if (timeoutFactor <= 1) {
        this.#timeOut(limitMs);
        return;
      }
      this.#setResponsiveness("silent");
      this.#startSilenceTimer(limitMs - usualMs, () => this.#timeOut(limitMs));
    });
  }

  /**
   * Two timers: after a stall of this process, messages received meanwhile are read before the
   * second one fires.
   */
  #startSilenceTimer(ms: number, then: () => void): void {
    const { clock } = this.#options;
    const firstMs = Math.round(ms * FIRST_TIMER_SHARE);
    this.#silenceTimer = clock.after(firstMs, () => {
      this.#silenceTimer = clock.after(ms - firstMs, then);
    });
  }

  #timeOut(ms: number): void {
    const TimeoutError = this.#hasResponded ? ManagerTimeoutError : FirstResponseTimeoutError;
    this.#controller.abort(new TimeoutError(`the manager has been silent for ${ms} ms`));
  }
}
