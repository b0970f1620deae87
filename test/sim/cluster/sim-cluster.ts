/**
 * Managers and workers in simulated time, connected by a network that can be slow, cut or lose
 * connections. All decisions are made by the real code, and the seed determines everything else.
 */
import type { Change } from "../../../manager/store/core/change.js";
import type { StoreView } from "../../../manager/store/core/view.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { reportingBugs } from "../../../shared/errors/bugs.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { type Logger, silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import type { AgentMessage } from "../../../shared/rpc/dispatcher-messages.js";
import { sampleCluster, sampleNode } from "../../samples/objects.js";
import type { PowerCut } from "../simulated-disk.js";
import type { Item } from "./connection.js";
import type { Consensus, ConsensusOptions } from "./consensus.js";
import { Network } from "./network.js";
import { simulateProbe } from "./probes.js";
import { SharedLog } from "./shared-log.js";
import { SimManager, type SimManagerOptions } from "./sim-manager.js";
import { SimWorker } from "./sim-worker.js";

export interface SimClusterOptions {
  readonly seed: string;
  readonly managers: number;
  readonly workers: number;
  /** Number of workers that run on the managers' hosts. */
  readonly ownWorkers: number;
  /** Without them, as with agents of release 0.1.0, only the time limits apply. */
  readonly hasWitnesses: boolean;
  /** Whether the worker exists from the start; the default is all. */
  readonly joins?: (index: number) => "at once" | "later";
  /** Real Raft or a shared log; the default is the latter. */
  readonly consensus?: (context: ConsensusOptions) => Consensus;
}

/** Enough for all agents to connect and all tasks to run. */
const START_MS = 5_000;
/** Late timers can have effects for as long as the heartbeat timeout. */
const LATE_AFTER_MS = 5_000;

export class SimCluster {
  readonly clock = new ManualClock();
  readonly random: Random;
  readonly network: Network;
  /** Adds the bugs that it is told of to `failures`. */
  readonly logger: Logger;
  readonly consensus: Consensus;
  readonly managers: readonly SimManager[];
  readonly workers: readonly SimWorker[];
  readonly hasWitnesses: boolean;
  /** Maximum delay of a message. */
  slownessMs = 2;
  /** Since when the leader has been disconnected from all workers. */
  isolatedSinceMs: number | undefined;
  /** Maximum delay of timers, in all processes. */
  lagMs = 0;
  #lateUntilMs = 0;
  /** Unexpected errors of the code under test. */
  readonly failures: unknown[] = [];
  /** Called for each message that reaches the leader's host. */
  onArrival: (nodeId: NodeId, item: Item<AgentMessage>) => void = () => undefined;

  static async start(options: SimClusterOptions): Promise<SimCluster> {
    const cluster = new SimCluster(options);
    await cluster.start();
    return cluster;
  }

  constructor(options: SimClusterOptions) {
    const { clock } = this;
    this.random = seededRandom(options.seed);
    this.network = new Network(clock, this.random.fork("network"));
    const names = Array.from({ length: options.managers }, (_, i) => `m${i + 1}`);
    const onFailed = (error: unknown): void => void this.failures.push(error);
    const logger = reportingBugs(silentLogger, onFailed);
    this.logger = logger;
    const base = { network: this.network, managers: names, clock, logger };
    const own = this.random.fork("consensus");
    const { network } = this;
    const context: ConsensusOptions = { names, clock, network, random: own, onFailed };
    this.consensus = options.consensus?.(context) ?? new SharedLog(context);
    this.managers = names.map((name) => {
      const random = this.random.fork(name);
      const onArrival: SimManagerOptions["onArrival"] = (nodeId, item) => {
        if (this.consensus.leader === name) this.onArrival(nodeId, item);
      };
      const consensus = this.consensus.member(name);
      const nodeOf = (host: string): NodeId =>
        this.workers.find((one) => one.name === host)!.nodeId;
      return new SimManager({ ...base, name, consensus, random, nodeOf, onFailed, onArrival });
    });
    this.hasWitnesses = options.hasWitnesses;
    const probing = options.hasWitnesses && { probe: simulateProbe.bind(undefined, this) };
    this.workers = Array.from({ length: options.workers }, (_, i) => {
      const name = i < options.ownWorkers ? `m${i + 1}` : `w${i + 1}`;
      const joins = options.joins?.(i) ?? "at once";
      return new SimWorker({
        ...base,
        ...probing,
        name,
        joins,
        random: this.random.fork(name),
        onFailed,
      });
    });
  }

  async start(): Promise<void> {
    await this.#found();
    for (const worker of this.workers) worker.start();
    await this.clock.advance(START_MS);
  }

  /** Whether timers are late, as on a busy event loop, or were recently. */
  get isLate(): boolean {
    return this.nowMs < this.#lateUntilMs;
  }

  /** 0: on time again. */
  setTimerDelay(lagMs: number): void {
    this.lagMs = lagMs;
    this.#lateUntilMs = lagMs > 0 ? Number.POSITIVE_INFINITY : this.nowMs + LATE_AFTER_MS;
    for (const each of [...this.managers, ...this.workers]) each.beLate(lagMs);
  }

  get nowMs(): number {
    return this.clock.nowMs();
  }

  get store(): Consensus["store"] {
    return this.consensus.store;
  }

  get view(): StoreView {
    return this.store.committed;
  }

  get leader(): SimManager | undefined {
    const { leader } = this.consensus;
    return leader === undefined ? undefined : this.managers.find(({ host }) => host === leader);
  }

  /** Start of its leadership. */
  get leaderSinceMs(): number {
    return this.consensus.leaderSinceMs;
  }

  /** Time from a proposal to its commit. */
  get commitMs(): number {
    return this.consensus.commitMs;
  }

  set commitMs(commitMs: number) {
    this.consensus.setCommitDelay(commitMs);
  }

  /** Makes another manager the leader, or none; uncommitted proposals are lost. */
  elect(index: number | "none"): void {
    this.consensus.elect(index === "none" ? undefined : this.managers[index]?.host);
  }

  killManager(index: number, cut?: PowerCut): void {
    this.managers[index]?.kill(cut);
  }

  async change(...changes: Change[]): Promise<void> {
    const committed = this.consensus.update((tx) => applyAll(tx, changes));
    await this.clock.advance(this.commitMs);
    await committed;
  }

  async #found(): Promise<void> {
    const present = this.workers.filter(({ hasJoined }) => hasJoined);
    const nodes = present.map(({ name, nodeId }) => {
      const isManager = this.hasWitnesses && this.managers.some(({ host }) => host === name);
      return newNode(nodeId, isManager ? { manager: { memberId: name, address: name } } : {});
    });
    const changes: Change[] = [{ kind: "create-cluster", cluster: sampleCluster() }, ...nodes];
    const startManagers = (): void => this.managers.forEach((manager) => manager.start());
    await this.consensus.bootstrap(startManagers, (tx) => applyAll(tx, changes));
  }
}

/** As the certificate authority creates it. */
export function newNode(nodeId: NodeId, role: Pick<Node, "manager"> = {}): Change {
  const { description: _unsaid, ...node } = sampleNode({ id: nodeId, state: "unknown" });
  return { kind: "create-node", node: { ...node, ...role } };
}

function applyAll(tx: Transaction, changes: readonly Change[]): void {
  for (const change of changes) tx.apply(change);
}
