/** What the assignments tell a node about the copies in its pool. docs/design/standbys.md has the reasons. */
import { SECOND_MS } from "../../core/time.js";
import type { NodeId } from "../ids.js";
import type { LeaseTerms } from "../lease.js";

/** The format of the state from which managers, and the agents that read it, know standbys. */
export const STANDBY_FORMAT = 11;

/** The duration outlasts an election, in case the lost standby was also the leader. */
export const COPY_LEASE: LeaseTerms = { durationMs: 6 * SECOND_MS, renewalPeriodMs: SECOND_MS };

export interface PoolAssignments {
  /** Those in which the node is the primary or the receiver. */
  readonly replications: readonly Replication[];
  /** The ids of the node's pooled copies that are current. */
  readonly currentCopies: readonly string[];
}

/** The rounds of one set to one node. Both nodes get the same value. */
export interface Replication {
  readonly primaryId: NodeId;
  readonly receiverId: NodeId;
  /** `host:port` of the receiver. Empty if that node has been removed. */
  readonly address: string;
  /** It names the set among those of the two nodes, and stays the same while volumes join and leave. */
  readonly setName: string;
  readonly volumes: readonly ReplicatedVolume[];
}

export interface ReplicatedVolume {
  /** The key of its record, which also names its snapshots. */
  readonly key: string;
  /** The name that tasks mount. */
  readonly name: string;
  /** The current copy. */
  readonly copyId: string;
  /** Absent if the receiver is not the standby, but the target of a move or the next standby. */
  readonly leaseId?: string;
  /** The id of the operation for which the standby no longer renews the lease. */
  readonly revokedBy?: string;
}
