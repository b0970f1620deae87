/**
 * One agent's session. Sends assignments only as fast as the agent reads them: meanwhile only the
 * ids of changed tasks are queued, and their number is limited (`AssignmentSession`).
 */
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Fence } from "../../shared/model/fence.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { PoolAssignments } from "../../shared/model/standby/replication.js";
import type { TrustedRoots } from "../../shared/model/trusted-roots.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { AgentMessage, ManagerMessage } from "../../shared/rpc/dispatcher-messages.js";
import { BACKLOG_SMALL, type RpcStream } from "../../shared/rpc/rpc-stream.js";
import type { StreamPurpose, StreamTarget } from "../../shared/rpc/stream-target.js";
import type { NetworkChange } from "../networks/state/network-state.js";
import type { StoreView } from "../store/core/view.js";
import { AssignmentSession } from "./core/assignment-session.js";
import type { SendPaces } from "./core/send-pace.js";
import { splitDependencies } from "./core/split-dependencies.js";

/** Combines the changes of one scheduling or user decision into one set. */
const BATCH_DELAY_MS = 3;

export type SessionStream = RpcStream<AgentMessage, ManagerMessage>;

export interface AgentConnectionOptions {
  readonly nodeId: NodeId;
  readonly address: string;
  /** The streams that the agent's release can open on request. */
  readonly accepts: readonly StreamPurpose[];
  /** Undefined for a release that cannot replace its root. */
  readonly root: "follow" | undefined;
  /** Undefined for a release that pulls no images in advance. */
  readonly images: "prefetch" | "prefetch-with-options" | undefined;
  /** Undefined for a release that needs the whole network state with every change. */
  readonly networks?: "patch" | undefined;
  readonly stream: SessionStream;
  readonly clock: Clock;
  /** All sessions share these paces. */
  readonly paces: SendPaces;
  /** Calls back when `currentState` may be asked. */
  readonly whenCurrent: (then: () => void) => void;
  /** The committed state with its fence, and the node's network state. */
  readonly currentState: () => {
    readonly view: StoreView;
    readonly fence: Fence;
    readonly networks: NodeNetworks | undefined;
  };
  /** The node's tasks whose order to stop waits for routers (`AssignmentSet.draining`). */
  readonly draining: () => readonly TaskId[];
  /** Whether the node currently counts as down. */
  readonly nodeState: () => "down" | "up";
}

/**
 * Time limit for stopping tasks that were replaced while their host was down. They must be gone ten
 * seconds after the host's return, of which reconnecting may take two and the engine one.
 */
const STOP_REPLACED_WITHIN_MS = 7_000;

const MISSING: Readonly<Record<StreamPurpose, string>> = {
  logs: "send logs",
  tunnel: "give access to its containers",
  volume: "give access to its volumes",
};

export class AgentConnection {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly #options: AgentConnectionOptions;
  readonly #session: AssignmentSession;
  readonly #controller: AbortController;
  /** Whether the node was down when the session started: applies to the first set. */
  #initialState: "down" | "up";
  #sending: "not-yet" | "idle" | "scheduled" = "not-yet";
  /**
   * The turns that this session has reserved. The first turn sends all changes, and the other turns
   * stay reserved for later changes: a session that reserved again would lengthen the queue without
   * bound.
   */
  readonly #turns = new Set<keyof SendPaces>();
  #sentClusterSize = 0;
  #routesJson = "";

  /** @param controller aborted when the manager ends the session; the agent receives the reason. */
  constructor(options: AgentConnectionOptions, controller: AbortController) {
    this.nodeId = options.nodeId;
    this.address = options.address;
    this.#options = options;
    this.#session = new AssignmentSession(options.nodeId, options.networks);
    this.#initialState = options.nodeState();
    this.#controller = controller;
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Ends the session from the manager's side. */
  end(reason: Error): void {
    this.#controller.abort(reason);
  }

  /** Starts sending assignments, beginning with a complete set. */
  start(): void {
    this.#sending = "idle";
    this.#schedule(0);
  }

  taskChanged(taskId: TaskId): void {
    this.#session.taskChanged(taskId);
    this.#takeTurn("tasks", BATCH_DELAY_MS);
  }

  networksChanged(kind: NetworkChange): void {
    this.#session.networksChanged();
    this.#takeTurn(kind, 0);
  }

  setHolds(holds: readonly string[]): void {
    this.#session.setHolds(holds);
    this.#schedule(0);
  }

  setPool(pool: PoolAssignments | undefined): void {
    this.#session.setPool(pool);
    this.#schedule(0);
  }

  resend(): void {
    this.#session.needsFullSync();
    this.#schedule(0);
  }

  send(message: ManagerMessage): void {
    this.#options.stream.send(message);
  }

  sendRoots(roots: TrustedRoots): void {
    if (this.#options.root === "follow") this.send({ kind: "trust", ...roots });
  }

  /** An agent that reads slowly gets only the newest table. */
  sendRoutes(tableJson: string): void {
    if (this.#sending === "not-yet" || tableJson === this.#routesJson) return;
    this.#routesJson = tableJson;
    void this.#options.stream.drained().then(() => {
      if (tableJson === this.#routesJson && !this.signal.aborted)
        this.send({ kind: "routes", tableJson });
    });
  }

  prefetch(request: ImageRequest): void {
    const { images } = this.#options;
    if (images === undefined || this.#sending === "not-yet") return;
    // An earlier release would ignore both, and replace the local image with the wrong one.
    const needsOptions = request.platform !== undefined || (request.pull ?? "always") !== "always";
    if (images === "prefetch-with-options" || !needsOptions)
      this.send({ kind: "prefetch", request });
  }

  /** The node must have a pool, because agents up to release 0.5.0 refuse this message. */
  prefetchNetwork(networkId: string): void {
    if (this.#sending !== "not-yet") this.send({ kind: "prefetch-network", networkId });
  }

  /** @throws FailedPreconditionError */
  connectAgent(purpose: StreamPurpose, { streamId, address }: StreamTarget): void {
    if (!this.#options.accepts.includes(purpose))
      throw new FailedPreconditionError(`its release of Skep does not ${MISSING[purpose]}`);
    this.send({ kind: `connect-${purpose}`, streamId, address });
  }

  /**
   * Resolves once the stream has room again, so that waiting for it limits the number of queued
   * responses.
   */
  async sendAndDrain(message: ManagerMessage): Promise<void> {
    this.send(message);
    await this.#options.stream.drained();
  }

  /**
   * Answers a heartbeat, unless the agent has unread messages, which already show that the manager
   * is alive.
   * @param heartbeatPeriodMs the period to use from now on; default: unchanged
   */
  answerHeartbeat(
    heartbeatPeriodMs?: number,
    clusterSize = this.#sentClusterSize,
  ): "answered" | "silent" {
    if (this.#options.stream.backlog > BACKLOG_SMALL) return "silent";
    const period = heartbeatPeriodMs === undefined ? {} : { heartbeatPeriodMs };
    const size = clusterSize === this.#sentClusterSize ? {} : { clusterSize };
    this.#sentClusterSize = clusterSize;
    this.send({ kind: "heartbeat-received", ...period, ...size });
    return "answered";
  }

  /** @param delayMs the delay before sending, if the session need not wait for its turn */
  #takeTurn(subject: keyof SendPaces, delayMs: number): void {
    if (this.#sending !== "idle" || this.#turns.has(subject)) return;
    const { clock, paces } = this.#options;
    const waitMs = paces[subject].reserve(clock.nowMs());
    if (waitMs === 0) {
      this.#schedule(delayMs);
      return;
    }
    this.#turns.add(subject);
    clock.after(waitMs, () => {
      this.#turns.delete(subject);
      this.#schedule(0);
    });
  }

  #schedule(delayMs: number): void {
    if (this.#sending !== "idle" || !this.#session.hasPending) return;
    this.#sending = "scheduled";
    this.#options.clock.after(delayMs, () => {
      void this.#options.stream.drained().then(() => {
        this.#options.whenCurrent(() => this.#sendPending());
      });
    });
  }

  #sendPending(): void {
    this.#sending = "idle";
    if (this.#controller.signal.aborted || this.#options.stream.ended.aborted) return;
    const { view, fence, networks } = this.#options.currentState();
    const next = this.#session.next(view, fence, networks);
    if (next === undefined) return;
    const draining = next.kind === "complete" ? this.#options.draining() : [];
    const { ahead, set } = splitDependencies(draining.length > 0 ? { ...next, draining } : next);
    for (const dependencies of ahead) this.send({ kind: "dependencies", dependencies });
    const wasDown = this.#initialState === "down" || this.#options.nodeState() === "down";
    this.#initialState = "up";
    const stopWithinMs = STOP_REPLACED_WITHIN_MS;
    this.send({ kind: "assignments", set: wasDown ? { ...set, stopWithinMs } : set });
  }
}
