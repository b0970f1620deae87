/**
 * One manager: the store, its Raft log, the parts of features, the loops that run while it leads, and
 * the calls that it answers. Wiring only; every decision is made in the parts.
 *
 * `skepd` starts a manager while this host has the manager role, and closes it when the role
 * changes or the host stops.
 */
import type { RaftReport } from "../shared/docker-api/raft-report.js";
import type { ClusterError } from "../shared/errors/cluster-error.js";
import type { NodeId } from "../shared/model/ids.js";
import type { Node } from "../shared/model/node.js";
import type { IssueRequest, IssueResponse } from "../shared/rpc/ca-rpc.js";
import type { HostPort } from "../shared/rpc/host-port.js";
import type { RpcServer } from "../shared/rpc/rpc-server.js";
import type { CertifiedNode } from "../shared/rpc/tls-identity.js";
import { RecentlyReleased } from "./allocation/core/recently-released.js";
import type { ApiManager } from "./api/api-host.js";
import { Autolock } from "./certificates/autolock/autolock.js";
import { KeyConfirmation } from "./certificates/autolock/key-confirmation.js";
import { SpareKeys } from "./certificates/autolock/spare-keys.js";
import { Issuer } from "./certificates/ca/issuer.js";
import { Consensus, type ConsensusOptions } from "./consensus/consensus.js";
import { type Backup, createBackup } from "./consensus/force-new-cluster.js";
import type { ManagerAddress, ManagerReachability } from "./consensus/membership/manager-list.js";
import type { JoinRaftRequest, JoinRaftResponse } from "./consensus/membership/membership-rpc.js";
import { MembershipService } from "./consensus/membership/membership-service.js";
import { correctReplayedAddress, publishAddress } from "./consensus/membership/publish-address.js";
import { whyNotReplacing } from "./consensus/node-replacement/node-replacer.js";
import { raftReport } from "./consensus/raft-report.js";
import { Dispatcher } from "./dispatcher/dispatcher.js";
import { answers } from "./dispatcher/liveness/host-answers.js";
import { NodeAccess } from "./dispatcher/node-access/node-access.js";
import type { Feature } from "./features/feature.js";
import { FeatureMemory } from "./leader/core/feature-memory.js";
import { CallForwarder } from "./leader/forward/call-forwarder.js";
import type { HttpAnswer, HttpRequest } from "./leader/forward/forward-rpc.js";
import { LeaderClient, type LeaderLocation } from "./leader/forward/leader-client.js";
import { RequestForwarder } from "./leader/forward/request-forwarder.js";
import { LeaderLoops } from "./leader/loops/leader-loops.js";
import { type LeaderContext, leaderContext } from "./leader-context.js";
import { loopsOfLeader } from "./loops-of-leader.js";
import type { CreatePart, HostSettings, ManagerPart, PartContext } from "./manager-feature.js";
import { EventLog } from "./monitoring/events/event-log.js";
import type { LeaderFigures } from "./monitoring/metrics/core/cluster-metrics.js";
import { AttachmentService } from "./networks/attachments/attachment-service.js";
import {
  type LeaderObservations,
  NO_OBSERVATIONS,
} from "./orchestration/orchestrator/core/leader-observations.js";
import { TaskLoops } from "./orchestration/task-loops.js";
import { serveCalls } from "./serve-calls.js";
import type { Store } from "./store/store.js";

export interface ManagerOptions
  extends HostSettings, Omit<ConsensusOptions, "onLeader" | "onLeadership"> {
  readonly features: readonly Feature[];
  /** Answers public API requests that other managers forward. */
  readonly answerRequest: (request: HttpRequest) => Promise<HttpAnswer>;
}

/** How long a manager tries to catch up before it refuses a caller. An election takes no longer. */
const CATCH_UP_TIMEOUT_MS = 2_000;

export class Manager implements ApiManager {
  readonly events: EventLog;
  readonly issuer: Issuer;
  readonly store: Store;
  readonly logs: NodeAccess["logs"];
  readonly tunnels: NodeAccess["tunnels"];
  readonly usage: NodeAccess["usage"];
  readonly memory = new FeatureMemory();
  readonly #options: ManagerOptions;
  readonly #consensus: Consensus;
  readonly #leaderClient: LeaderClient;
  readonly #requests: RequestForwarder;
  readonly #loops: LeaderLoops;
  readonly #dispatcher: Dispatcher;
  readonly #attachmentService: AttachmentService;
  readonly #membershipService: MembershipService;
  readonly #nodeAccess: NodeAccess;
  readonly #parts: readonly ManagerPart[];
  readonly #autolock: Autolock;
  readonly #keyConfirmation: KeyConfirmation;
  readonly #closing = new AbortController();
  /** The loops of tasks of the current term, or of the last one. */
  #taskLoops: TaskLoops | undefined;
  #started = false;
  #knownManagers = "";

  /**
   * Recovers the state from disk. A single manager is the leader once this resolves.
   * @throws DamagedLogError, StorageFailedError, or the error of a failed attempt to join.
   */
  static async open(options: ManagerOptions): Promise<Manager> {
    const { features } = options;
    const createParts = await Promise.all(features.flatMap(({ loadPart }) => loadPart?.() ?? []));
    const opened: { manager?: Manager } = {};
    const consensus = await Consensus.open({
      ...options,
      onLeadership: () => opened.manager?.leadershipChanged(),
      onLeader: (leader) => opened.manager?.events.leaderChanged(leader),
    });
    const manager = new Manager(options, consensus, createParts);
    opened.manager = manager;
    for (const part of manager.#parts) await part.load?.();
    return manager;
  }

  private constructor(options: ManagerOptions, consensus: Consensus, createParts: CreatePart[]) {
    const { clock, features, identity, random, logger } = options;
    const { log, managers, store } = consensus;
    this.store = store;
    this.events = new EventLog({ store, clock, features, leader: log.status.leader });
    this.#options = options;
    this.#consensus = consensus;
    this.#leaderClient = new LeaderClient({
      identity,
      clock,
      leader: () => this.#leader,
      whyUnavailable: () => managers.whyUnavailable(),
    });
    this.#requests = new RequestForwarder(this.#leaderClient, options.answerRequest);
    this.issuer = new Issuer({ store, identity, clock, random, logger });
    this.#attachmentService = new AttachmentService({ store, clock, logger });
    this.#membershipService = new MembershipService({
      store,
      managers,
      stateFormat: () => store.stateFormat,
      logger,
    });
    this.#dispatcher = new Dispatcher({
      nodeId: identity.node.nodeId,
      ownAgent: identity.node.nodeId,
      store,
      clock,
      random: random.fork("dispatcher"),
      logger: logger.child({ part: "dispatcher" }),
      leadership: () => log.leadership,
      managers: () => managers.addresses,
      // A leader without a quorum steps down after an election timeout.
      quorum: () => (consensus.isLeader() ? "fresh" : "stale"),
      answers,
      onTraffic: (nodeId, traffic) => this.#taskLoops?.traffic.report(nodeId, traffic),
      publishers: (term) => this.#parts.flatMap((part) => part.publisher?.(term) ?? []),
      onDownProposed: (nodeIds) => this.#taskLoops?.replaceTasksOf(nodeIds),
    });
    const toAgents = {
      leader: this.#leaderClient,
      dispatcher: this.#dispatcher,
      address: () => this.#advertisedAddress,
      clock,
      random,
    };
    this.#nodeAccess = new NodeAccess({ ...toAgents, store });
    this.logs = this.#nodeAccess.logs;
    this.tunnels = this.#nodeAccess.tunnels;
    this.usage = this.#nodeAccess.usage;
    const locking = { ...options, store, catchUp: () => this.#catchUp() };
    const spareKeys = new SpareKeys(options.dataDir, random);
    this.#autolock = new Autolock({ ...locking, files: log.files, spareKeys });
    this.#keyConfirmation = new KeyConfirmation({ ...locking, leader: this.#leaderClient });
    const leader = leaderContext(options, consensus, this);
    const context: PartContext = {
      ...leader,
      dataDir: options.dataDir,
      identity,
      keptImagesDir: options.keptImagesDir,
      imageLimitBytes: options.imageLimitBytes,
      leads: () => this.#leader === "here",
      catchUp: locking.catchUp,
      toAgents,
      tunnels: this.tunnels,
    };
    this.#parts = createParts.map((createPart) => createPart(context));
    this.#loops = this.#createLoops(leader);
  }

  /** Registers the calls of other hosts. */
  serveOn(server: RpcServer): void {
    serveCalls(server, {
      consensus: this.#consensus,
      forwarder: new CallForwarder(this.#leaderClient),
      ofLeader: [this.#keyConfirmation, this.issuer, this.#attachmentService],
      ofFeatures: this.#parts,
      dispatcher: this.#dispatcher,
      nodeAccess: this.#nodeAccess,
      membership: this.#membershipService,
      catchUp: () => this.#catchUp(),
      answerRequest: this.#options.answerRequest,
    });
  }

  /**
   * Starts to take part in Raft, and to act as leader when elected. Resolves once the address is in
   * the replicated state if this manager leads, and once it has a vote if it just joined.
   * @param address the address at which the other managers reach this one.
   */
  async start(address: HostPort): Promise<void> {
    const { clock, identity, logger } = this.#options;
    const { memberId, store } = this.#consensus;
    const isNew = store.committed.sequence === 0;
    this.#started = true;
    this.#consensus.start();
    for (const part of this.#parts) part.start?.();
    store.watch(({ events }) => {
      if (events.some(({ type }) => type === "node")) this.#nodesChanged();
    });
    this.leadershipChanged();
    const { node } = identity;
    const { nodeId } = node;
    const join = (request: JoinRaftRequest): Promise<JoinRaftResponse> =>
      this.#membershipService.join(request, { address: address.host, node });
    const publishOptions = {
      store,
      link: this.#leaderClient,
      nodeId,
      memberId,
      address,
      join,
      clock,
      logger,
    };
    const published = publishAddress(publishOptions, this.#closing.signal);
    published.catch(this.#options.onFatal);
    correctReplayedAddress(publishOptions, this.#closing.signal, this.#options.onFatal);
    if (this.#leader === "here") await published;
    else if (isNew) await this.#consensus.waitUntilVoter(this.#closing.signal);
  }

  get writer(): Store {
    return this.store;
  }

  leadershipChanged(): void {
    if (this.#started) this.#loops.leadershipChanged(this.#consensus.log.leadership);
  }

  async followUnlockKey(): Promise<void> {
    await this.#keyConfirmation.last;
    await this.#autolock.reconcile();
  }

  confirmUnlockKey(unlockKey: string): void {
    this.#keyConfirmation.confirm(unlockKey);
  }

  async readIndex(signal: AbortSignal): Promise<void> {
    await this.#consensus.log.readIndex(signal);
  }

  /** @throws NoLeaderError */
  async #catchUp(): Promise<void> {
    if (await this.#consensus.catchUp(CATCH_UP_TIMEOUT_MS)) return;
    throw this.whyUnavailable();
  }

  get hasLeader(): boolean {
    return this.#leader !== undefined;
  }

  get electionTimeoutMs(): number {
    return this.#consensus.electionTimeoutMs;
  }

  whyUnavailable(): ClusterError {
    return this.#consensus.managers.whyUnavailable();
  }

  forward(request: HttpRequest, timeoutMs: number): Promise<HttpAnswer> {
    return this.#requests.forward(request, timeoutMs);
  }

  checkDemotion(node: Node): void {
    this.#membershipService.checkDemotion(node);
  }

  raftStatus(): RaftReport {
    return raftReport(this.#consensus);
  }

  get observations(): LeaderObservations {
    return this.#leader === "here"
      ? (this.#taskLoops?.orchestrator.observations ?? NO_OBSERVATIONS)
      : NO_OBSERVATIONS;
  }

  /** Undefined unless this manager leads. */
  get leaderFigures(): LeaderFigures | undefined {
    if (this.#leader !== "here") return undefined;
    const waiting = this.#taskLoops?.scheduler.waiting ?? new Map();
    const sessions = this.#dispatcher.sessionCount;
    return { view: this.store.committed, sessions, waiting, memory: this.memory };
  }

  backup(): Backup {
    return createBackup(this.store, this.#consensus.log);
  }

  /**
   * Renews this host's own certificate locally: if it has expired, no connection accepts it.
   * @throws NotFoundError the node was removed.
   */
  renewCertificate(request: IssueRequest, node: CertifiedNode): Promise<IssueResponse> {
    return this.issuer.renew(request, node);
  }

  /** All managers with their addresses. */
  get managers(): readonly ManagerAddress[] {
    return this.#consensus.managers.locations;
  }

  /** Whether this is the only manager. */
  get isOnlyManager(): boolean {
    return this.#consensus.managers.others.length === 0;
  }

  /** Whether this manager is still a member of the Raft group, as far as it knows. */
  get isMember(): boolean {
    return this.#consensus.isMember;
  }

  managerStatus(nodeId: NodeId): ManagerReachability | undefined {
    return this.#consensus.managers.reachabilityOf(nodeId);
  }

  whyNotReplacing(node: Node): string | undefined {
    const { managers, store } = this.#consensus;
    return whyNotReplacing(node, { managers, store, clock: this.#options.clock });
  }

  /** Transfers leadership, stops the loops, and closes the log. Acknowledged writes are durable. */
  async close(): Promise<void> {
    if (this.#keyConfirmation.last !== undefined) await this.followUnlockKey();
    this.events.close();
    this.#closing.abort(new Error("the manager is stopping"));
    this.logs.close();
    this.tunnels.close();
    const partsClosed = this.#parts.map(async (part) => await part.close?.());
    await this.#consensus.transferLeadership();
    this.#started = false;
    await this.#loops.close();
    this.#leaderClient.close();
    await this.#autolock.close();
    await this.#consensus.close();
    await Promise.all(partsClosed);
  }

  get #advertisedAddress(): string {
    const { nodeId } = this.#options.identity.node;
    return this.managers.find((manager) => manager.nodeId === nodeId)?.address ?? "";
  }

  get #leader(): LeaderLocation {
    const { log, memberId, managers } = this.#consensus;
    if (this.#consensus.isLeader()) return "here";
    const { leader } = log.status;
    if (leader === undefined || leader === memberId) return undefined;
    const address = managers.addressOf(leader);
    return address === undefined ? undefined : { address };
  }

  /** Most changes of nodes do not affect the managers or their addresses. */
  #nodesChanged(): void {
    const managers = this.managers.map(({ address, nodeId }) => `${nodeId} ${address}`).join();
    if (managers === this.#knownManagers) return;
    this.#knownManagers = managers;
    this.#consensus.connectToOthers();
    this.#dispatcher.managersChanged();
  }

  #createLoops(leader: LeaderContext): LeaderLoops {
    const { clock, store } = leader;
    // A follower keeps this too, because it may lead soon.
    const recentlyReleased = new RecentlyReleased();
    store.watch(({ events }) => recentlyReleased.observe(events, clock.nowMs()));
    return new LeaderLoops({
      loops: () => {
        const random = leader.random.fork("orchestrator");
        this.#taskLoops = new TaskLoops({ ...leader, random, recentlyReleased });
        return [this.#dispatcher, ...this.#taskLoops.all, ...loopsOfLeader(leader, this.#parts)];
      },
      prepare: async (signal) => {
        for (const part of this.#parts) await part.prepareTerm?.(signal);
      },
      context: leader,
      onFailed: this.#options.onFatal,
    });
  }
}
