/**
 * One manager: the store, its Raft log, the loops that run while it leads, and the calls that it
 * answers. Wiring only; every decision is made in the parts.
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
import type { LoadOf } from "./features/autoscaling/core/show-autoscaling.js";
import { FEATURES } from "./features/features.js";
import { ImageStore } from "./features/images/image-store.js";
import { Notifier } from "./features/notifications/notifier.js";
import { parseCertificates } from "./features/routes/certificates/route-certificates.js";
import type { RouterObservations } from "./features/routes/route-publisher.js";
import {
  createVolumeTransport,
  type VolumeTransport,
} from "./features/volumes/operations/transport/volume-access.js";
import { CallForwarder } from "./leader/forward/call-forwarder.js";
import type { HttpAnswer, HttpRequest } from "./leader/forward/forward-rpc.js";
import { LeaderClient, type LeaderLocation } from "./leader/forward/leader-client.js";
import { RequestForwarder } from "./leader/forward/request-forwarder.js";
import { LeaderLoops } from "./leader/loops/leader-loops.js";
import { runInTurns } from "./leader/loops/run-in-turns.js";
import { leaderContext } from "./leader-context.js";
import { loopsOfLeader } from "./loops-of-leader.js";
import { EventLog } from "./monitoring/events/event-log.js";
import type { LeaderFigures } from "./monitoring/metrics/core/cluster-metrics.js";
import { AttachmentService } from "./networks/attachments/attachment-service.js";
import {
  type LeaderObservations,
  NO_OBSERVATIONS,
} from "./orchestration/orchestrator/core/leader-observations.js";
import { serveCalls } from "./serve-calls.js";
import { ServiceLoops } from "./service-loops.js";
import type { Store } from "./store/store.js";

export interface ManagerOptions extends Omit<ConsensusOptions, "onLeader" | "onLeadership"> {
  /** Answers public API requests that other managers forward. */
  readonly answerRequest: (request: HttpRequest) => Promise<HttpAnswer>;
  /** The images that this host has kept from its last time as a manager of the cluster. */
  readonly keptImagesDir: string;
  /** The value of `--image-store-limit`. */
  readonly imageLimitBytes?: number | undefined;
}

/** How long a manager tries to catch up before it refuses a caller. An election takes no longer. */
const CATCH_UP_TIMEOUT_MS = 2_000;

export class Manager implements ApiManager {
  readonly events: EventLog;
  readonly images: ImageStore;
  readonly issuer: Issuer;
  readonly store: Store;
  readonly logs: NodeAccess["logs"];
  readonly tunnels: NodeAccess["tunnels"];
  readonly usage: NodeAccess["usage"];
  readonly volumes: VolumeTransport["access"];
  readonly #options: ManagerOptions;
  readonly #consensus: Consensus;
  readonly #serviceLoops: ServiceLoops;
  readonly #leaderClient: LeaderClient;
  readonly #requests: RequestForwarder;
  readonly #loops: LeaderLoops;
  readonly #dispatcher: Dispatcher;
  readonly #attachmentService: AttachmentService;
  readonly #membershipService: MembershipService;
  readonly #nodeAccess: NodeAccess;
  readonly #volumeTransport: VolumeTransport;
  readonly #autolock: Autolock;
  readonly #keyConfirmation: KeyConfirmation;
  readonly #closing = new AbortController();
  #started = false;
  #knownManagers = "";

  /**
   * Recovers the state from disk. A single manager is the leader once this resolves.
   * @throws DamagedLogError, StorageFailedError, or the error of a failed attempt to join.
   */
  static async open(options: ManagerOptions): Promise<Manager> {
    const opened: { manager?: Manager } = {};
    const consensus = await Consensus.open({
      ...options,
      onLeadership: () => opened.manager?.leadershipChanged(),
      onLeader: (leader) => opened.manager?.events.leaderChanged(leader),
    });
    const manager = new Manager(options, consensus);
    opened.manager = manager;
    await manager.images.load();
    return manager;
  }

  private constructor(options: ManagerOptions, consensus: Consensus) {
    const { clock, identity, random, logger } = options;
    const { log, managers, store } = consensus;
    this.store = store;
    this.events = new EventLog({ store, clock, features: FEATURES, leader: log.status.leader });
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
      onTraffic: (nodeId, traffic) => this.#serviceLoops.tasks?.traffic.report(nodeId, traffic),
      onDownProposed: (nodeIds) => this.#serviceLoops.tasks?.replaceTasksOf(nodeIds),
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
    this.#volumeTransport = createVolumeTransport(toAgents, this.tunnels.bulk);
    this.volumes = this.#volumeTransport.access;
    this.#serviceLoops = new ServiceLoops({
      features: FEATURES,
      store,
      tunnels: this.tunnels,
      clock,
      random,
      logger,
    });
    this.#loops = this.#createLoops(consensus);
    const locking = { ...options, store, catchUp: () => this.#catchUp() };
    const spareKeys = new SpareKeys(options.dataDir, random);
    this.#autolock = new Autolock({ ...locking, files: log.files, spareKeys });
    this.#keyConfirmation = new KeyConfirmation({ ...locking, leader: this.#leaderClient });
    this.images = new ImageStore({
      ...locking,
      nodeId: identity.node.nodeId,
      leader: this.#leaderClient,
      managers: () => this.managers,
      leads: () => this.#leader === "here",
    });
  }

  /** Registers the calls of other hosts. */
  serveOn(server: RpcServer): void {
    serveCalls(server, {
      consensus: this.#consensus,
      forwarder: new CallForwarder(this.#leaderClient),
      ofLeader: [this.#keyConfirmation, this.issuer, this.#attachmentService],
      images: this.images,
      dispatcher: this.#dispatcher,
      agentStreams: [this.#nodeAccess, this.#volumeTransport.streams],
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
    this.images.start();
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
      ? (this.#serviceLoops.tasks?.orchestrator.observations ?? NO_OBSERVATIONS)
      : NO_OBSERVATIONS;
  }

  get routers(): RouterObservations | undefined {
    return this.#dispatcher.routers;
  }

  /** Undefined unless this manager leads. */
  get leaderFigures(): LeaderFigures | undefined {
    if (this.#leader !== "here") return undefined;
    const waiting = this.#serviceLoops.tasks?.scheduler.waiting ?? new Map();
    const sessions = this.#dispatcher.sessionCount;
    return { view: this.store.committed, sessions, waiting, loadOf: this.loadOf };
  }

  readonly loadOf: LoadOf = (serviceId) =>
    this.#leader === "here" ? this.#serviceLoops.autoscaler?.loadOf(serviceId) : undefined;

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
    const imagesClosed = this.images.close();
    await this.#consensus.transferLeadership();
    this.#started = false;
    await this.#loops.close();
    this.#leaderClient.close();
    await this.#autolock.close();
    await this.#consensus.close();
    await imagesClosed;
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

  #createLoops(consensus: Consensus): LeaderLoops {
    const options = this.#options;
    const { store } = consensus;
    const { clock, logger, measurements, onFatal } = options;
    const notifier = new Notifier(this.events, { ...options, store });
    return new LeaderLoops({
      loops: () => [
        this.#dispatcher,
        ...this.#serviceLoops.createForTerm(),
        notifier,
        ...loopsOfLeader(leaderContext({ ...options, features: FEATURES }, consensus, this)),
      ],
      prepare: (signal) =>
        runInTurns(parseCertificates(store.committed, clock.wallMs()), clock, signal),
      context: { store, clock, logger, measurements },
      onFailed: onFatal,
    });
  }
}
