/**
 * The list of managers: ids and addresses from the replicated state, reachability from the
 * connections of this manager.
 */
import { type ClusterError, NoLeaderError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../shared/model/node.js";
import { majorityOf } from "../../../shared/model/quorum.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { CertifiedNode } from "../../../shared/rpc/tls-identity.js";
import type { MemberId } from "../../raft/core/member-id.js";
import { votersOf } from "../../raft/core/membership.js";
import type { RaftStatus } from "../../raft/core/node.js";
import type { LinkState } from "../../raft/transport/peer-link.js";
import type { StoreReader } from "../../store/store-access.js";
import { isRemovedMember } from "./core/member-ids.js";
import type { KnownMember } from "./membership-rpc.js";

/** A manager and its advertised address (`host:port`). */
export interface ManagerAddress {
  readonly nodeId: NodeId;
  readonly address: string;
}

export interface ManagerReachability {
  readonly leader: boolean;
  readonly reachability: "unknown" | "unreachable" | "reachable";
  /** `host:port` */
  readonly address: string;
  /** The manager is unreachable because it waits for its unlock key. */
  readonly locked?: boolean;
}

export interface ManagerListOptions {
  readonly store: StoreReader;
  readonly self: MemberId;
  /** Managers known when this member joined, used until the replicated state has arrived. */
  readonly others: readonly KnownMember[];
  readonly status: () => RaftStatus | undefined;
  readonly linkState: (member: MemberId) => LinkState | undefined;
  /**
   * Applies everything that was committed before the call; false if there is no leader to confirm
   * it.
   */
  readonly catchUp: () => Promise<boolean>;
  readonly clock: Clock;
}

/** This is several times the period in which a locked manager repeats its report. */
const LOCKED_REPORT_VALID_MS = 20_000;

type ManagerNode = Node & Required<Pick<Node, "manager">>;

export class ManagerList {
  readonly #options: ManagerListOptions;
  /** When a manager last reported that it is locked. */
  readonly #lockedAtMs = new Map<NodeId, number>();
  #cached:
    | { readonly nodes: readonly Node[]; readonly managers: readonly ManagerNode[] }
    | undefined;

  constructor(options: ManagerListOptions) {
    this.#options = options;
  }

  /** `host:port`; undefined while it is not known. */
  addressOf(member: MemberId): string | undefined {
    const known = this.#nodeOf(member)?.manager?.address;
    if (known !== undefined && known !== "") return known;
    return this.#options.others.find(({ memberId }) => memberId === member)?.address;
  }

  /** `host:port` of every manager. */
  get addresses(): readonly string[] {
    const known = this.#managers.map(({ manager }) => manager.address);
    const found = known.filter((address) => address !== "");
    return found.length > 0 ? found : this.#options.others.map(({ address }) => address);
  }

  get others(): readonly KnownMember[] {
    const { self, others } = this.#options;
    const known = this.#managers.map(({ manager: { address, memberId } }) => ({
      memberId: memberId as MemberId,
      address,
    }));
    const found = known.filter(({ memberId }) => memberId !== self);
    return known.length > 0 ? found : others;
  }

  get locations(): readonly ManagerAddress[] {
    return this.#managers.map(({ id, manager }) => ({ nodeId: id, address: manager.address }));
  }

  /**
   * Whether the node is that member. A member that is not in this state yet may be claimed by any
   * manager only while this state is behind, because newer state comes from such a member then.
   */
  async mayActFor({ nodeId }: CertifiedNode, member: MemberId): Promise<boolean> {
    const isNewer = this.#nodeOf(member) === undefined && !this.isRemoved(member);
    if (isNewer && !(await this.#options.catchUp())) return true;
    const node = this.#nodeOf(member);
    // A removed member is accepted here, because it gets an error of its own.
    return node === undefined ? this.isRemoved(member) : node.id === nodeId;
  }

  isRemoved(member: MemberId): boolean {
    const { status, store } = this.#options;
    const present = status();
    return present !== undefined && isRemovedMember(member, store.committed, present.membership);
  }

  isReachable(member: MemberId): boolean {
    const { linkState, self } = this.#options;
    return member === self || linkState(member) === "up";
  }

  get voters(): readonly MemberId[] {
    const present = this.#options.status();
    return present === undefined ? [] : votersOf(present.membership);
  }

  get reachableVoters(): readonly MemberId[] {
    return this.voters.filter((member) => this.isReachable(member));
  }

  /**
   * Anyone can report this, so it is only displayed, and only for managers that are unreachable.
   */
  reportLocked(nodeId: NodeId): void {
    const isManager = this.#managers.some(({ id }) => id === nodeId);
    if (isManager) this.#lockedAtMs.set(nodeId, this.#options.clock.nowMs());
  }

  #isLocked(nodeId: NodeId): boolean {
    const atMs = this.#lockedAtMs.get(nodeId);
    return atMs !== undefined && this.#options.clock.nowMs() - atMs < LOCKED_REPORT_VALID_MS;
  }

  reachabilityOf(nodeId: NodeId): ManagerReachability | undefined {
    const { status, store } = this.#options;
    const manager = store.committed.node(nodeId)?.manager;
    if (manager === undefined) return undefined;
    const member = manager.memberId as MemberId;
    const isReachable = this.isReachable(member);
    return {
      leader: status()?.leader === member,
      reachability: isReachable ? "reachable" : "unreachable",
      address: manager.address,
      ...(!isReachable && this.#isLocked(nodeId) && { locked: true }),
    };
  }

  /** Explains why there is no leader: Docker's message, then the unreachable managers. */
  whyUnavailable(): ClusterError {
    const { voters } = this;
    const missing = voters.filter((member) => !this.isReachable(member));
    const up = voters.length - missing.length;
    const needed = majorityOf(voters.length);
    const lead = "The swarm does not have a leader.";
    if (voters.length === 0)
      return new NoLeaderError("This manager is still joining the swarm; try again");
    const leader = this.#options.status()?.leader;
    if (up >= needed && leader !== undefined && this.isReachable(leader)) {
      const name = this.#nameOf(leader);
      return new NoLeaderError(
        `The leader of the swarm, ${name}, has not answered in time; try again`,
      );
    }
    if (up >= needed) return new NoLeaderError(`${lead} One is being elected; try again`);
    return new NoLeaderError(
      `${lead} It's possible that too few managers are online: of ${voters.length} managers ${up} can be reached from here, ` +
        `and ${needed} are needed. Missing: ${missing.map((member) => this.#nameOf(member)).join(", ")}. ` +
        "Make sure more than half of the managers are online.",
    );
  }

  #nameOf(member: MemberId): string {
    const node = this.#nodeOf(member);
    const address = this.addressOf(member) ?? "address unknown";
    if (node === undefined) return `${member} (${address})`;
    return `${nodeHostname(node)} (${address}${this.#isLocked(node.id) ? ", locked" : ""})`;
  }

  #nodeOf(member: MemberId): Node | undefined {
    return this.#managers.find(({ manager }) => manager.memberId === member);
  }

  /** Cached, because every message of Raft asks for them. */
  get #managers(): readonly ManagerNode[] {
    const nodes = this.#options.store.committed.nodes();
    if (this.#cached?.nodes !== nodes) {
      const managers = nodes.filter((node): node is ManagerNode => node.manager !== undefined);
      this.#cached = { nodes, managers };
    }
    return this.#cached.managers;
  }
}
