/**
 * A dispatcher for tests, with real TLS on the loopback interface, a store in memory, and a manual
 * clock.
 */
import { Dispatcher } from "../manager/dispatcher/dispatcher.js";
import { publishRoutes } from "../manager/features/routes/route-publisher.js";
import { FeatureMemory } from "../manager/leader/core/feature-memory.js";
import type { Change } from "../manager/store/core/change.js";
import type { StoreView } from "../manager/store/core/view.js";
import { createMemoryStore, type MemoryStore } from "../manager/store/memory-store.js";
import type { NodeId } from "../shared/model/ids.js";
import type { NodeState } from "../shared/model/node.js";
import { ManualClock } from "../shared/ports/manual-clock.js";
import { seededRandom } from "../shared/ports/random.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import type { IdentitySource } from "../shared/rpc/tls-identity.js";
import { type SharedCluster, sharedCluster } from "./identities.js";
import { sampleCluster, sampleNode, sampleService, sampleTask } from "./samples/objects.js";
import { testLogger } from "./setup/bug-watch.js";
import { TestAgent } from "./test-agent.js";

const LEADER = "leader" as NodeId;

/** A manager with a dispatcher on its own port. Time advances only while a test waits. */
export class DispatcherWorld {
  readonly clock = new ManualClock();
  readonly identities = new Map<NodeId, IdentitySource>();
  readonly cluster: SharedCluster;
  readonly memory: MemoryStore;
  readonly dispatcher: Dispatcher;
  readonly port: number;
  readonly #server: RpcServer;
  readonly #agents: TestAgent[] = [];
  #term = new AbortController();
  #running: Promise<void> = Promise.resolve();

  static async start(): Promise<DispatcherWorld> {
    const cluster = await sharedCluster();
    const identity = await cluster.identityOf("manager", LEADER);
    const server = new RpcServer({ identity, clock: systemClock, logger: testLogger });
    const port = await server.listen({ host: "127.0.0.1", port: 0 });
    const world = new DispatcherWorld(cluster, server, port);
    await world.apply({ kind: "create-cluster", cluster: { ...sampleCluster(), epoch: 3 } });
    const { service, revision } = sampleService({
      template: { ContainerSpec: { Image: "busybox" } },
    });
    await world.apply({ kind: "create-service", service, revision });
    world.startTerm();
    return world;
  }

  private constructor(cluster: SharedCluster, server: RpcServer, port: number) {
    this.cluster = cluster;
    this.port = port;
    this.#server = server;
    this.memory = createMemoryStore({ clock: this.clock });
    this.dispatcher = new Dispatcher({
      nodeId: LEADER,
      store: this.memory.store,
      clock: this.clock,
      random: seededRandom("dispatcher"),
      logger: testLogger,
      leadership: () => this.memory.log.leadership,
      managers: () => ["10.0.0.1:2377"],
      quorum: () => "fresh",
      publishers: (term) => [publishRoutes(term, new FeatureMemory())],
    });
    this.dispatcher.serveOn(server);
  }

  startTerm(): void {
    this.#term = new AbortController();
    this.#running = this.dispatcher.run({ signal: this.#term.signal });
  }

  async endTerm(): Promise<void> {
    this.#term.abort(new Error("lost the lead"));
    await this.#running;
  }

  async stop(): Promise<void> {
    for (const agent of this.#agents) agent.close();
    await this.endTerm();
    this.#server.close();
  }

  get view(): StoreView {
    return this.memory.store.committed;
  }

  async apply(...changes: Change[]): Promise<void> {
    await this.memory.store.update((tx) => {
      for (const change of changes) tx.apply(change);
    });
  }

  async node(state: NodeState = "unknown"): Promise<NodeId> {
    const nodeId = `worker${this.identities.size + 1}` as NodeId;
    this.identities.set(nodeId, await this.cluster.identityOf("worker", nodeId));
    const { description: _, ...node } = sampleNode({ id: nodeId, state });
    await this.apply({ kind: "create-node", node });
    return nodeId;
  }

  agent(nodeId: NodeId): TestAgent {
    const identity = this.identities.get(nodeId)!;
    const agent = new TestAgent({ port: this.port, identity });
    this.#agents.push(agent);
    return agent;
  }

  /** Starts an agent and its session. */
  async session(nodeId: NodeId): Promise<TestAgent> {
    const agent = this.agent(nodeId);
    agent.hello();
    await this.advanceUntil(agent.next("welcome"));
    return agent;
  }

  task(node: NodeId, id: string, sketch: Parameters<typeof sampleTask>[0] = {}): Change {
    return { kind: "create-task", task: sampleTask({ state: "assigned", ...sketch, id, node }) };
  }

  /** Sends heartbeats until stopped. Reading a certain kind of message skips the responses. */
  startHeartbeats(agent: TestAgent): { stop: () => void } {
    const stopped = new AbortController();
    const heartbeats = (async () => {
      for (;;) {
        await this.clock.sleep(500, stopped.signal);
        agent.send({ kind: "heartbeat" });
      }
    })();
    heartbeats.catch(() => undefined);
    return { stop: () => stopped.abort() };
  }

  /** Advances the clock by a millisecond per turn of the event loop until the promise settles. */
  async advanceUntil<T>(promise: Promise<T>): Promise<T> {
    const waiting = new Set([promise]);
    const settled = promise.finally(() => waiting.clear());
    settled.catch(() => undefined);
    while (waiting.size > 0) await this.clock.advance(1);
    return await settled;
  }

  async until(condition: (view: StoreView) => boolean): Promise<void> {
    await this.advanceUntil(
      new Promise<void>((resolve) => {
        const check = (): void => {
          if (!condition(this.view)) return;
          watch.close();
          resolve();
        };
        const watch = this.memory.store.watch(check);
        check();
      }),
    );
  }
}
