/**
 * A simulated manager with the real dispatcher, orchestrator, allocator and scheduler, started and
 * stopped by the real leadership code. Consensus is provided from outside.
 */
import { RecentlyReleased } from "../../../manager/allocation/core/recently-released.js";
import { Dispatcher } from "../../../manager/dispatcher/dispatcher.js";
import { publishRoutes } from "../../../manager/features/routes/route-publisher.js";
import { directoryKeeper } from "../../../manager/features/volumes/records/directory-keeper.js";
import { volumeKeeper } from "../../../manager/features/volumes/records/volume-keeper.js";
import { FeatureMemory } from "../../../manager/leader/core/feature-memory.js";
import { LeaderLoops } from "../../../manager/leader/loops/leader-loops.js";
import type { LeaderLoop } from "../../../manager/leader/loops/loop.js";
import { TaskLoops } from "../../../manager/orchestration/task-loops.js";
import type { Leadership } from "../../../manager/raft/replicated-log.js";
import type { StoreAccess } from "../../../manager/store/store-access.js";
import { FEATURES } from "../../../node/features.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { ClusterId, NodeId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Caller } from "../../../shared/rpc/caller.js";
import type { AgentMessage, ManagerMessage } from "../../../shared/rpc/dispatcher-messages.js";
import { LEAVE, SHUT_DOWN } from "../../../shared/rpc/dispatcher-rpc.js";
import type { RpcServer, StreamHandler } from "../../../shared/rpc/rpc-server.js";
import type { PowerCut } from "../simulated-disk.js";
import type { Item } from "./connection.js";
import type { ConsensusMember } from "./consensus.js";
import type { Listener, ManagerEnd, Network } from "./network.js";
import { ProcessClock } from "./process-clock.js";

const SIM_CLUSTER = "cluster" as ClusterId;

type ReportHandler = (request: object, caller: Caller) => Promise<unknown>;

export interface SimManagerOptions {
  readonly name: string;
  readonly consensus: ConsensusMember;
  readonly network: Network;
  readonly managers: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly nodeOf: (host: string) => NodeId;
  readonly onFailed: (error: unknown) => void;
  /** Called when a message of the node reaches the host, even if the manager is stopped. */
  readonly onArrival: (nodeId: NodeId, item: Item<AgentMessage>) => void;
}

/** What the loops of one term are built on. */
export interface Term {
  readonly store: StoreAccess;
  readonly clock: ProcessClock;
  readonly random: Random;
  readonly logger: Logger;
  readonly memory: FeatureMemory;
  readonly taskLoops: TaskLoops;
}

/** The host's address in packets. */
function addressOf(host: string): string {
  return `10.0.${host.startsWith("m") ? 1 : 2}.${host.slice(1)}`;
}

export class SimManager implements Listener {
  readonly host: string;
  /** The clock of the host, for its later processes. */
  clock: Clock;
  lagMs = 0;
  /** When its state was recovered. */
  upSinceMs = 0;
  /** Runs beside the dispatcher and the loops of tasks. */
  moreLoops: (term: Term) => readonly LeaderLoop[] = () => [];
  readonly #options: SimManagerOptions;
  #lives = 0;
  #leadership: Leadership = { kind: "follower", term: 0 };
  #process: ProcessClock | undefined;
  #loops: LeaderLoops | undefined;
  #converse: StreamHandler<AgentMessage, ManagerMessage> | undefined;
  readonly #reportHandlers = new Map<string, ReportHandler>();

  constructor(options: SimManagerOptions) {
    this.#options = options;
    this.host = options.name;
    this.clock = options.clock;
    options.network.listen(this);
  }

  get process(): ProcessClock | undefined {
    return this.#process;
  }

  /** Whether its last process thinks so. */
  get leads(): boolean {
    return this.#leadership.kind === "leader";
  }

  catchUp(): Promise<void> {
    return this.#options.consensus.catchUp();
  }

  /** Starts serving requests; becomes leader when elected. */
  start(): void {
    if (this.#process !== undefined) return;
    const { consensus } = this.#options;
    const random = this.#options.random.fork(`life ${++this.#lives}`);
    const process = new ProcessClock(this.clock, random.fork("lag"));
    process.lagMs = this.lagMs;
    this.#process = process;
    this.#leadership = { kind: "follower", term: 0 };
    consensus.start({
      process,
      random,
      onOpened: (store) => this.#opened(store, process, random),
      leadershipChanged: (leadership) => this.#leadershipChanged(leadership),
    });
  }

  #opened(store: StoreAccess, process: ProcessClock, random: Random): void {
    const { logger, managers, onFailed } = this.#options;
    let taskLoops: TaskLoops | undefined;
    const memory = new FeatureMemory();
    const dispatcher = new Dispatcher({
      nodeId: this.host as NodeId,
      store,
      clock: process,
      random,
      logger,
      leadership: () => this.#leadership,
      managers: () => managers,
      quorum: () => "fresh",
      publishers: (term) => [publishRoutes(term, memory)],
      onDownProposed: (nodeIds) => taskLoops?.replaceTasksOf(nodeIds),
    });
    dispatcher.serveOn(this.#server());
    const recentlyReleased = new RecentlyReleased();
    store.watch(({ events }) => recentlyReleased.observe(events, process.nowMs()));
    this.upSinceMs = this.#options.clock.nowMs();
    this.#loops = new LeaderLoops({
      loops: () => {
        // A separate random stream per term: the same one would generate the same ids again.
        const ids = random.fork(`orchestrator in term ${this.#leadership.term}`);
        taskLoops = new TaskLoops({
          store,
          clock: process,
          random: ids,
          recentlyReleased,
          logger,
          features: FEATURES,
        });
        const more = this.moreLoops({
          store,
          clock: process,
          random: ids.fork("more"),
          logger,
          memory,
          taskLoops,
        });
        const context = { store, clock: process, logger };
        const keepers = [volumeKeeper(context), directoryKeeper(context)];
        return [dispatcher, ...taskLoops.all, ...keepers, ...more];
      },
      context: { store, clock: process, logger },
      onFailed,
    });
    // A single manager becomes leader before its recovery has finished.
    if (this.#leadership.kind === "leader") this.#loops.leadershipChanged(this.#leadership);
  }

  #leadershipChanged(leadership: Leadership): void {
    this.#leadership = leadership;
    this.#loops?.leadershipChanged(leadership);
  }

  /** SIGKILL, or a power failure of its host. */
  kill(cut?: PowerCut): void {
    const process = this.#process;
    if (process === undefined) return;
    this.#options.consensus.stop(cut);
    process.kill();
    this.#process = undefined;
    this.#loops = undefined;
    this.#converse = undefined;
    this.#options.network.died(process);
  }

  beLate(lagMs: number): void {
    this.lagMs = lagMs;
    if (this.#process !== undefined) this.#process.lagMs = lagMs;
  }

  arrived(caller: string, item: Item<AgentMessage>): void {
    this.#options.onArrival(this.#options.nodeOf(caller), item);
  }

  accept(end: ManagerEnd, caller: string): void {
    void this.#talk(end, this.#callerOn(caller));
  }

  /** The node of this host reports that it has left the cluster. */
  nodeLeft(host: string): void {
    this.#report(LEAVE, host);
  }

  hostShutsDown(host: string): void {
    this.#report(SHUT_DOWN, host);
  }

  #report({ path }: typeof LEAVE, host: string): void {
    const handler = this.#reportHandlers.get(path);
    handler?.({}, this.#callerOn(host)).catch((error: unknown) => {
      if (!(error instanceof ClusterError)) this.#options.onFailed(error);
    });
  }

  #callerOn(host: string): Caller {
    return {
      address: addressOf(host),
      node: {
        nodeId: this.#options.nodeOf(host),
        role: "worker",
        clusterId: SIM_CLUSTER,
        validFromMs: 0,
        validUntilMs: Number.POSITIVE_INFINITY,
      },
    };
  }

  async #talk(end: ManagerEnd, caller: Caller): Promise<void> {
    try {
      await this.#converse?.(end, caller);
      end.end();
    } catch (error) {
      if (!(error instanceof ClusterError)) this.#options.onFailed(error);
      end.end(error as Error);
    }
  }

  /** The server of the dispatcher, which has one kind of stream. */
  #server(): Pick<RpcServer, "stream" | "unary"> {
    return {
      stream: (_method, handler) => {
        this.#converse = handler as unknown as StreamHandler<AgentMessage, ManagerMessage>;
      },
      unary: (method, handler) => {
        this.#reportHandlers.set(method.path, handler as unknown as ReportHandler);
      },
    };
  }
}
