/**
 * The dispatcher during one term of leadership: the agents' sessions, and what they are sent when
 * the store changes. All state is discarded at the end of the term.
 */
import { abortable } from "../../shared/async/signals.js";
import {
  FailedPreconditionError,
  NoLeaderError,
  NotFoundError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import type { Fence } from "../../shared/model/fence.js";
import { newId, type NodeId } from "../../shared/model/ids.js";
import { livenessLimits } from "../../shared/model/liveness-limits.js";
import { effectiveRole, type Node } from "../../shared/model/node.js";
import { isRouted } from "../../shared/model/route.js";
import { ROUTE_ANSWERS_FORMAT } from "../../shared/model/route-answers.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { ConnectAgentRequest, StreamPurpose } from "../../shared/rpc/stream-target.js";
import { NetworkStatePublisher } from "../networks/state/network-state.js";
import type { Leadership } from "../raft/replicated-log.js";
import { holdsByNode } from "../scheduling/volumes/core/volume-stops.js";
import { becameReadable } from "../store/core/manager-formats.js";
import type { StoreView } from "../store/core/view.js";
import { recordChange } from "../store/records/core/read-records.js";
import type { CommittedBatch, StoreAccess } from "../store/store-access.js";
import { AgentConnection, type SessionStream } from "./agent-connection.js";
import { affectedNode } from "./core/assignments.js";
import { sendPaces } from "./core/send-pace.js";
import { hasOtherRoots, trustedRoots } from "./core/trusted-roots.js";
import {
  acceptedStreams,
  checkFence,
  type Hello,
  isSameHistory,
  receiveHello,
} from "./handshake.js";
import { Liveness } from "./liveness/core/liveness.js";
import { NodeMonitor, type NodeMonitorOptions } from "./liveness/node-monitor.js";
import { NodeProber, type NodeProberOptions } from "./liveness/node-prober.js";
import { NodeWriter, type NodeWriterOptions } from "./liveness/node-writer.js";
import { PoolPublisher } from "./pool-publisher.js";
import { Prefetcher } from "./prefetcher.js";
import type { Publisher, PublisherOptions } from "./publisher.js";
import { receiveMessages } from "./receive-messages.js";
import { StatusWriter } from "./status-writer.js";

export interface DispatcherOptions
  extends
    Pick<NodeMonitorOptions, "quorum" | "ownAgent">,
    Pick<NodeProberOptions, "answers">,
    Pick<PublisherOptions, "onTraffic">,
    Pick<NodeWriterOptions, "onDownProposed"> {
  /** The node id of this manager. */
  readonly nodeId: NodeId;
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Whether this manager leads, and in which term. */
  readonly leadership: () => Leadership;
  /** `host:port` of every manager's gRPC port. */
  readonly managers: () => readonly string[];
  /** Creates the publishers of features for a term. */
  readonly publishers: (options: PublisherOptions) => readonly Publisher[];
}

export class DispatcherTerm {
  readonly #options: DispatcherOptions;
  readonly #term: number;
  readonly #liveness: Liveness;
  readonly #monitor: NodeMonitor;
  readonly #prober: NodeProber;
  readonly #prefetcher: Prefetcher;
  readonly #nodeWriter: NodeWriter;
  readonly #statusWriter: StatusWriter;
  readonly #networkState: NetworkStatePublisher;
  readonly #pools: PoolPublisher;
  readonly #publishers: readonly Publisher[];
  /** The current session of each node. */
  readonly #connections = new Map<NodeId, AgentConnection>();
  /** All open streams, including those before their hello and those that were replaced. */
  readonly #openStreams = new Set<AbortController>();
  readonly #paces = sendPaces();
  #holds: ReadonlyMap<NodeId, readonly string[]> = new Map();
  #hasEnded = false;

  constructor(options: DispatcherOptions, term: number) {
    this.#options = options;
    this.#term = term;
    const { clock, store } = options;
    const liveness = new Liveness(clock.nowMs(), () =>
      livenessLimits(store.committed.cluster()?.spec.Dispatcher),
    );
    const nodeWriter = new NodeWriter({ ...options, liveness });
    const onLost = (nodeId: NodeId): void => {
      this.#endLost(nodeId);
    };
    this.#liveness = liveness;
    this.#nodeWriter = nodeWriter;
    const prober = new NodeProber({ ...options, liveness, sessions: this.#connections });
    this.#prober = prober;
    this.#monitor = new NodeMonitor({ ...options, liveness, nodeWriter, prober, onLost });
    this.#prefetcher = new Prefetcher({ ...options, sessions: this.#connections });
    this.#statusWriter = new StatusWriter(options);
    this.#networkState = new NetworkStatePublisher({ ...options, sessions: this.#connections });
    const addressOf = (nodeId: NodeId): string => prober.locate(nodeId)?.address ?? "";
    this.#pools = new PoolPublisher({ store, sessions: this.#connections, addressOf });
    this.#publishers = options.publishers({ ...options, sessions: this.#connections });
  }

  get sessionCount(): number {
    return this.#connections.size;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { store } = this.#options;
    for (const node of store.committed.nodes()) this.#monitor.expect(node.id);
    this.#sendHolds();
    this.#pools.start();
    this.#prefetcher.start();
    const watch = store.watch((batch) => {
      this.#onCommitted(batch);
    });
    const statuses = this.#statusWriter.run({ signal });
    try {
      await this.#monitor.run({ signal });
    } finally {
      this.#hasEnded = true;
      this.#networkState.close();
      for (const publisher of this.#publishers) publisher.close();
      watch.close();
      for (const controller of this.#openStreams)
        controller.abort(new NoLeaderError("this manager no longer leads"));
      await statuses;
    }
  }

  /**
   * Runs one agent's session, from its hello to its end. The agent receives the error that this
   * throws.
   */
  async session(stream: SessionStream, nodeId: NodeId, address: string): Promise<void> {
    if (this.#hasEnded) throw new NoLeaderError("this manager no longer leads");
    const { clock } = this.#options;
    const messages = stream.messages[Symbol.asyncIterator]();
    const controller = new AbortController();
    this.#openStreams.add(controller);
    try {
      const hello = await receiveHello(messages, controller, clock);
      const connection = new AgentConnection(
        {
          nodeId,
          address: hello.address ?? address,
          accepts: acceptedStreams(hello),
          root: hello.root,
          images: hello.images,
          networks: hello.networks,
          stream,
          clock,
          paces: this.#paces,
          whenCurrent: (then) => this.#networkState.whenCurrent(then),
          currentState: () => ({ ...this.#current(), networks: this.#networkState.of(nodeId) }),
          draining: () => this.#networkState.drainingOn(nodeId),
          nodeState: () => this.#monitor.stateOf(nodeId),
        },
        controller,
      );
      checkFence(hello.fence, this.#current().fence);
      this.#replace(connection);
      this.#welcome(connection, hello).catch((error: unknown) => connection.end(error as Error));
      try {
        await receiveMessages(connection, messages, {
          clock,
          liveness: this.#liveness,
          nodeWriter: this.#nodeWriter,
          prober: this.#prober,
          statusWriter: this.#statusWriter,
          networkState: this.#networkState,
          publishers: this.#publishers,
          monitor: this.#monitor,
        });
      } finally {
        connection.end(new UnavailableError("the session has ended"));
        this.#sessionEnded(connection);
      }
    } finally {
      this.#openStreams.delete(controller);
    }
  }

  /**
   * A node leaves the cluster after it has stopped all its tasks: it is marked down without a
   * timeout.
   */
  async nodeLeft(nodeId: NodeId): Promise<void> {
    this.#liveness.departed(nodeId, "left");
    this.#connections
      .get(nodeId)
      ?.end(new FailedPreconditionError(`node ${nodeId} left the cluster`));
    await this.#nodeWriter.leave(nodeId);
    this.#options.logger.info({ nodeId }, "a node left the cluster");
  }

  /** The node is down without a timeout. Its tasks end with the host, and are replaced. */
  async hostShutsDown(nodeId: NodeId): Promise<void> {
    this.#liveness.departed(nodeId, "shuts-down");
    this.#connections.get(nodeId)?.end(new UnavailableError(`node ${nodeId} shuts down`));
    this.#nodeWriter.enqueue([nodeId]);
    await this.#nodeWriter.write();
  }

  /** @throws UnavailableError the node has no session; FailedPreconditionError */
  connectAgent(purpose: StreamPurpose, { nodeId, ...target }: ConnectAgentRequest): void {
    const connection = this.#connections.get(nodeId);
    if (connection === undefined) throw new UnavailableError("it has no connection to the leader");
    connection.connectAgent(purpose, target);
  }

  sendManagers(): void {
    const addresses = this.#options.managers();
    for (const connection of this.#connections.values()) {
      connection.send({ kind: "managers", addresses });
    }
  }

  #replace(connection: AgentConnection): void {
    const { nodeId, address } = connection;
    const previous = this.#connections.get(nodeId);
    this.#connections.set(nodeId, connection);
    if (previous === undefined) return;
    this.#options.logger.info(
      { nodeId, address, previous: previous.address },
      "replacing the previous session of the node",
    );
    previous.end(
      new FailedPreconditionError(
        `a newer session of node ${nodeId}, from ${address}, replaced this one`,
      ),
    );
  }

  /**
   * Registering the node takes as long as a write to the store. The first heartbeat response is
   * sent immediately, and heartbeats are answered meanwhile, so that the agent can tell a slow disk
   * from a failed manager.
   */
  async #welcome(connection: AgentConnection, hello: Hello): Promise<void> {
    const { store, clock, random, logger, managers } = this.#options;
    const { nodeId, address } = connection;
    connection.answerHeartbeat();
    if (store.committed.node(nodeId) === undefined) {
      if (isSameHistory(hello.fence, this.#current().fence)) await this.#sendRemoved(connection);
      throw new NotFoundError("node", nodeId);
    }
    const periodMs = this.#monitor.heartbeatPeriodMs(nodeId);
    const { description, engine } = hello;
    const host = { periodMs, engineReported: engine };
    const { state, message } = this.#liveness.sessionStarted(nodeId, host, clock.nowMs());
    this.#prober.sessionStarted(nodeId, hello);
    await abortable(
      this.#nodeWriter.register(nodeId, { address, ...(description && { description }) }),
      connection.signal,
    );
    logger.info({ nodeId, address, state, message }, "agent session started");
    const sessionId: string = newId(random);
    connection.send({
      kind: "welcome",
      sessionId,
      fence: this.#current().fence,
      heartbeatPeriodMs: periodMs,
    });
    connection.send({ kind: "managers", addresses: managers() });
    this.#sendRole(connection);
    const roots = trustedRoots(store.committed);
    if (roots !== undefined) connection.sendRoots(roots);
    connection.setHolds(this.#holds.get(nodeId) ?? []);
    this.#pools.sessionStarted(nodeId);
    connection.start();
    this.#prefetcher.sessionStarted(nodeId);
    for (const publisher of this.#publishers) publisher.sessionStarted(nodeId);
  }

  #sessionEnded(connection: AgentConnection): void {
    const { nodeId } = connection;
    if (this.#connections.get(nodeId) !== connection) return; // already replaced
    this.#connections.delete(nodeId);
    this.#networkState.nodeDisconnected(nodeId);
    this.#liveness.streamClosed(nodeId, this.#options.clock.nowMs());
    this.#options.logger.info({ nodeId }, "agent session ended");
  }

  #onCommitted(batch: CommittedBatch): void {
    this.#pools.observe(batch.events);
    this.#prefetcher.observe(batch.events);
    for (const event of batch.events) {
      if (event.type === "node") {
        if (event.before === undefined && event.after !== undefined)
          this.#monitor.expect(event.after.id);
        if (event.after === undefined && event.before !== undefined)
          this.#nodeRemoved(event.before.id);
        if (event.after !== undefined) this.#sendChangedRole(event.before, event.after);
        if (becameReadable(this.#options.store.committed, event.before, ROUTE_ANSWERS_FORMAT))
          this.#resendRoutedTasks();
        continue;
      }
      if (event.type === "cluster" && hasOtherRoots(event)) this.#sendRoots();
      if (recordChange(event)?.kind === "volume-operation") this.#sendHolds();
      const affected = affectedNode(event);
      if (affected === undefined || this.#networkState.isDraining(affected.taskId)) continue;
      this.#connections.get(affected.nodeId)?.taskChanged(affected.taskId);
    }
  }

  #sendChangedRole(before: Node | undefined, after: Node): void {
    if (before === undefined || effectiveRole(before) === effectiveRole(after)) return;
    const connection = this.#connections.get(after.id);
    if (connection !== undefined) this.#sendRole(connection);
  }

  /**
   * Sends the routed tasks again, so that their agents repeat the answers that the managers could
   * not store until now.
   */
  #resendRoutedTasks(): void {
    const view = this.#options.store.committed;
    const routed = view.services().filter(({ frame }) => isRouted(frame));
    const tasks = routed.flatMap((service) => view.tasksOfService(service.id));
    for (const { desired, id, nodeId, status } of tasks)
      if (nodeId !== undefined && desired === "running" && status.state === "running")
        this.#connections.get(nodeId)?.taskChanged(id);
  }

  #sendHolds(): void {
    const before = this.#holds;
    this.#holds = holdsByNode(this.#options.store.committed);
    for (const nodeId of [...before.keys(), ...this.#holds.keys()])
      this.#connections.get(nodeId)?.setHolds(this.#holds.get(nodeId) ?? []);
  }

  #sendRoots(): void {
    const roots = trustedRoots(this.#options.store.committed);
    if (roots === undefined) return;
    for (const connection of this.#connections.values()) connection.sendRoots(roots);
  }

  #sendRole(connection: AgentConnection): void {
    const node = this.#options.store.committed.node(connection.nodeId);
    if (node !== undefined) connection.send({ kind: "role", role: effectiveRole(node) });
  }

  /**
   * A process that was suspended and resumes must start a new session: its node is down until then.
   */
  #endLost(nodeId: NodeId): void {
    const reason = new UnavailableError(
      `node ${nodeId} sent no heartbeat for too long and is marked down`,
    );
    this.#connections.get(nodeId)?.end(reason);
  }

  #nodeRemoved(nodeId: NodeId): void {
    this.#liveness.remove(nodeId);
    this.#prober.remove(nodeId);
    const connection = this.#connections.get(nodeId);
    if (connection === undefined) return;
    this.#sendRemoved(connection).catch((error: unknown) => connection.end(error as Error));
  }

  /** @throws always, once the agent has received the message. */
  async #sendRemoved(connection: AgentConnection): Promise<never> {
    const { nodeId } = connection;
    this.#options.logger.info({ nodeId }, "notifying a node that it was removed");
    await connection.sendAndDrain({ kind: "removed", fence: this.#current().fence });
    throw new FailedPreconditionError(`node ${nodeId} was removed from the swarm`);
  }

  #current(): { readonly view: StoreView; readonly fence: Fence } {
    const view = this.#options.store.committed;
    const epoch = view.cluster()?.epoch ?? 0;
    return { view, fence: { epoch, term: this.#term, sequence: view.sequence } };
  }
}
