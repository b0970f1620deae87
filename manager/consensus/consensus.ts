/**
 * This manager's part of the replicated state: the store, the Raft log, the transport to the other
 * managers, and the member id. Assembled here, so that the manager only uses it.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";

import { pause } from "../../shared/async/signals.js";
import { Measurements } from "../../shared/metrics/measurements.js";
import type { Cluster } from "../../shared/model/cluster.js";
import type { Network } from "../../shared/model/network.js";
import type { Node } from "../../shared/model/node.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { CertifiedNode, IdentitySource } from "../../shared/rpc/tls-identity.js";
import type { LockableIdentity } from "../certificates/autolock/autolock.js";
import { compactionOf, tickTimingOf } from "../raft/cluster-settings.js";
import type { MemberId } from "../raft/core/member-id.js";
import type { TickTiming } from "../raft/core/member-state.js";
import { membersOf, votersOf } from "../raft/core/membership.js";
import { nodeDisk } from "../raft/node-disk.js";
import { RaftMember } from "../raft/raft-member.js";
import { DEFAULT_TICKS } from "../raft/raft-options.js";
import type { Leadership, StateMachine } from "../raft/replicated-log.js";
import { RaftTransport } from "../raft/transport/raft-transport.js";
import { ENCRYPTION_POLICY } from "../store/encryption-policy.js";
import { Store } from "../store/store.js";
import { measureCommits, measureSyncs } from "./measured-log.js";
import { formatMemberId } from "./membership/core/member-ids.js";
import { ManagerList } from "./membership/manager-list.js";
import { type MemberFile, readMemberFile, writeMemberFile } from "./membership/member-file.js";
import type { JoinRaftResponse, KnownMember } from "./membership/membership-rpc.js";
import { type NewEpoch, type NewRoot, startEpoch } from "./membership/start-epoch.js";

/** A new cluster and its first node. */
export interface NewCluster {
  readonly cluster: Cluster;
  readonly node: Node;
  /** The ingress network, for published ports. */
  readonly ingress?: Network;
}

export interface ConsensusOptions {
  /** Folder for the log, its snapshots and this member's id. */
  readonly dataDir: string;
  readonly identity: IdentitySource & LockableIdentity & { readonly node: CertifiedNode };
  /** Set if a new cluster is to start with this host. */
  readonly founding?: NewCluster;
  /** This host's node, in case a restored state lacks it. */
  readonly newNode?: Node;
  /** The root that has issued this host's certificate, in case the restored state lacks its key. */
  readonly newRoot?: NewRoot;
  /** Changes a restored state before any loop of the leader reads it. */
  readonly amend?: NewEpoch["amend"];
  /** Joins the Raft group through a known manager; called if this host is not a member yet. */
  readonly join: () => Promise<JoinRaftResponse>;
  /** `host:port` at which the other managers reach this one; empty while it is not known. */
  readonly address: () => string;
  readonly onLeadership: (leadership: Leadership) => void;
  /** Another manager leads, or none does. */
  readonly onLeader: (leader: MemberId | undefined) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The metrics to record, if any. */
  readonly measurements?: Measurements;
  /** The log can no longer be written, or there is a bug: the process must exit. */
  readonly onFatal: (error: unknown) => void;
}

/** How long a stopping leader waits for another to take over: an election takes no longer. */
const TRANSFER_TIMEOUT_MS = 1_500;
const TRANSFER_POLL_MS = 10;
/** How long a joining manager waits for its vote, which needs the state of the others. */
const VOTER_TIMEOUT_MS = 5_000;
const VOTER_POLL_MS = 20;
/** The wait for the state that names a calling member. It ends before the member dials again. */
const IDENTIFY_TIMEOUT_MS = 500;

export class Consensus {
  readonly memberId: MemberId;
  readonly store: Store;
  readonly log: RaftMember;
  readonly transport: RaftTransport;
  readonly managers: ManagerList;
  readonly #clock: Clock;
  readonly #removal: { by?: MemberId };

  /**
   * Recovers the state from disk. A single member is the leader once this resolves.
   * @throws DamagedLogError, StorageFailedError, or the error of a failed attempt to join.
   */
  static async open(options: ConsensusOptions): Promise<Consensus> {
    const { clock, founding, logger, measurements = new Measurements() } = options;
    const file = (await existingMember(options)) ?? (await becomeMember(options));
    const self = file.memberId as MemberId;
    const others = file.others.map(({ address, memberId }): KnownMember => ({
      memberId: memberId as MemberId,
      address,
    }));
    const store = new Store({ clock, logger: logger.child({ part: "store" }) });
    const parts: { log?: RaftMember } = {};
    const managers: ManagerList = new ManagerList({
      store,
      self,
      others,
      status: () => parts.log?.status,
      linkState: (member) => transport.linkState(member),
      catchUp: async () =>
        parts.log?.status.leader !== undefined &&
        (await catchUp(parts.log, clock, IDENTIFY_TIMEOUT_MS)),
      clock,
    });
    const removal: { by?: MemberId } = {};
    const transport = transportOf(options, { self, store, roster: managers }, removal);
    try {
      const log = await openLog(options, { self, store, transport, measurements });
      parts.log = log;
      store.connect(measureCommits(log, measurements.raftCommits, clock));
      const { sequence } = store.committed;
      logger.info({ sequence, stateHash: store.stateHash() }, "state recovered");
      const consensus = new Consensus({ self, store, log, transport, managers, removal, clock });
      if (founding !== undefined) await createCluster(store, founding, self);
      await consensus.#beginEpochIfDue(options);
      return consensus;
    } catch (error) {
      transport.close();
      await parts.log?.close();
      throw error;
    }
  }

  private constructor(parts: {
    readonly self: MemberId;
    readonly store: Store;
    readonly log: RaftMember;
    readonly transport: RaftTransport;
    readonly managers: ManagerList;
    readonly removal: { by?: MemberId };
    readonly clock: Clock;
  }) {
    this.memberId = parts.self;
    this.store = parts.store;
    this.log = parts.log;
    this.transport = parts.transport;
    this.managers = parts.managers;
    this.#removal = parts.removal;
    this.#clock = parts.clock;
  }

  /**
   * Waits until this manager, which has just joined, has a vote. Until then, the loss of another
   * manager may cost the quorum. It resolves after a few seconds in any case.
   */
  async waitUntilVoter(signal: AbortSignal): Promise<void> {
    const isVoter = (): boolean => votersOf(this.log.status.membership).includes(this.memberId);
    const endMs = this.#clock.nowMs() + VOTER_TIMEOUT_MS;
    while (!isVoter() && !signal.aborted && this.#clock.nowMs() < endMs) {
      await pause(this.#clock, VOTER_POLL_MS, signal);
    }
  }

  async #beginEpochIfDue({ amend, identity, newNode, newRoot }: ConsensusOptions): Promise<void> {
    const { memberId: member, store } = this;
    // Only a single member may declare all others removed, and it is the leader by now.
    if (!this.isLeader()) return;
    const { nodeId } = identity.node;
    const added = { ...(newNode && { node: newNode }), ...(newRoot && { root: newRoot }) };
    await startEpoch(store, { member, nodeId, amend, ...added });
  }

  get electionTimeoutMs(): number {
    return electionTimeoutMsOf(this.store);
  }

  isLeader(): boolean {
    return this.log.leadership.kind === "leader";
  }

  /** False once the log or another manager reports that this member was removed. */
  get isMember(): boolean {
    const isMember = membersOf(this.log.status.membership).includes(this.memberId);
    return isMember && this.#removal.by === undefined;
  }

  /** Starts to process messages of the other managers, and connects to them. */
  start(): void {
    this.transport.setListener(this.log);
    this.connectToOthers();
  }

  /** Connects to all current members in advance, so that an election need not wait for it. */
  connectToOthers(): void {
    this.transport.connect(this.managers.others.map(({ memberId }) => memberId));
  }

  /** Disconnects from the other managers. Everything acknowledged is on disk. */
  async close(): Promise<void> {
    await this.log.close();
    this.transport.close();
  }

  /**
   * Applies everything that was committed before the call.
   * @returns false if no quorum confirmed it in time.
   */
  catchUp(timeoutMs: number): Promise<boolean> {
    return catchUp(this.log, this.#clock, timeoutMs);
  }

  /** Before a stop, a leader transfers its leadership if another voter is reachable. */
  async transferLeadership(): Promise<void> {
    const { log, managers } = this;
    const hasCandidate = managers.reachableVoters.some((member) => member !== this.memberId);
    if (!this.isLeader() || !hasCandidate) return;
    const endMs = this.#clock.nowMs() + TRANSFER_TIMEOUT_MS;
    log.transferLeadership();
    while (this.isLeader() && this.#clock.nowMs() < endMs) {
      await this.#clock.sleep(TRANSFER_POLL_MS, new AbortController().signal);
    }
  }
}

async function catchUp(log: RaftMember, clock: Clock, timeoutMs: number): Promise<boolean> {
  const timeout = new AbortController();
  const timer = clock.after(timeoutMs, () => timeout.abort());
  try {
    await log.readIndex(timeout.signal);
    return true;
  } catch (error) {
    if (timeout.signal.aborted) return false;
    throw error;
  } finally {
    timer.cancel();
  }
}

/** @returns the identity of this host as a member from now on. */
async function existingMember({
  dataDir,
  founding,
}: ConsensusOptions): Promise<MemberFile | undefined> {
  const file = await readMemberFile(dataDir);
  if (file === undefined || founding !== undefined || file.others.length === 0) return file;
  // Without its log, a member does not know for whom it voted: it has to join under a new id.
  return existsSync(join(dataDir, "log")) ? file : undefined;
}

async function becomeMember(options: ConsensusOptions): Promise<MemberFile> {
  const { dataDir, founding } = options;
  const file = founding === undefined ? await joinGroup(options.join) : firstMember(founding);
  await writeMemberFile(dataDir, file);
  return file;
}

function firstMember({ cluster }: NewCluster): MemberFile {
  return { memberId: formatMemberId(cluster.epoch, 0), others: [] };
}

async function joinGroup(enlist: () => Promise<JoinRaftResponse>): Promise<MemberFile> {
  const { self, others } = await enlist();
  return { memberId: self.memberId, others: [...others] };
}

function transportOf(
  options: ConsensusOptions,
  {
    roster,
    self,
    store,
  }: { readonly self: MemberId; readonly store: Store; readonly roster: ManagerList },
  removal: { by?: MemberId },
): RaftTransport {
  const { address, clock, identity, logger, random } = options;
  const part = logger.child({ part: "raft" });
  return new RaftTransport({
    id: self,
    identity,
    clock,
    random: random.fork("raft transport"),
    logger: part,
    addressOf: (member) => roster.addressOf(member),
    ownAddress: () => address() || undefined,
    electionTimeoutMs: () => electionTimeoutMsOf(store),
    mayActFor: (node, member) => roster.mayActFor(node, member),
    isRemoved: (member) => roster.isRemoved(member),
    onRemoved: (by) => {
      removal.by = by;
      part.warn({ by }, "another manager reports that this one was removed from the raft group");
    },
  });
}

async function openLog(
  options: ConsensusOptions,
  parts: {
    readonly self: MemberId;
    readonly store: Store;
    readonly transport: RaftTransport;
    readonly measurements: Measurements;
  },
): Promise<RaftMember> {
  const { clock, dataDir, founding, identity, logger, onFatal, onLeader } = options;
  const { onLeadership, random } = options;
  const { measurements, self, store, transport } = parts;
  const stateMachine: StateMachine = {
    apply: (entries) => {
      store.apply(entries);
    },
    snapshot: () => store.snapshot(),
    restore: (chunks) => store.restore(chunks),
    leadershipChanged: (leadership) => {
      store.leadershipChanged(leadership);
      onLeadership(leadership);
    },
  };
  return await RaftMember.open({
    id: self,
    disk: measureSyncs(nodeDisk, {
      folder: join(dataDir, "log"),
      syncs: measurements.raftSyncs,
      clock,
    }),
    dir: dataDir,
    clock,
    random: random.fork("raft"),
    logger: logger.child({ part: "raft" }),
    stateMachine,
    encryption: ENCRYPTION_POLICY,
    unlockKey: identity.unlockKeys.at(-1),
    peers: transport,
    beginning: founding === undefined ? "join" : "bootstrap",
    onLeader,
    onFatal,
    compaction: () => compactionOf(store.committed.cluster()),
    tickTiming: () => timingOf(store),
  });
}

function timingOf({ committed: view }: Store): TickTiming {
  return tickTimingOf(view.cluster(), { tasks: view.taskCount(), nodes: view.nodes().length });
}

function electionTimeoutMsOf(store: Store): number {
  return timingOf(store).electionTicks * DEFAULT_TICKS.tickMs;
}

async function createCluster(
  store: Store,
  { cluster, ingress, node }: NewCluster,
  self: MemberId,
): Promise<void> {
  await store.update((tx) => {
    if (tx.view.cluster() !== undefined) return; // an earlier start was interrupted after this step
    tx.apply({ kind: "create-cluster", cluster });
    if (ingress !== undefined) tx.apply({ kind: "create-network", network: ingress });
    const manager = { memberId: self, address: "" };
    tx.apply({ kind: "create-node", node: { ...node, manager } });
  });
}
