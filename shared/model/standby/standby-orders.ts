/** The leader's orders for the pool of a node. Like all orders for volumes, each can be repeated. */
import type { NodeId } from "../ids.js";
import type { CopyName } from "../volumes/copy-name.js";
import type { MomentVolume, SnapshotName } from "./moment.js";

export type StandbyOrder = PoolOrder | ReplicationOrder;

/** These orders make copies. */
export type PoolOrder = CloneOrder | SnapshotOrder;

/** These orders concern the rounds between two nodes. */
export type ReplicationOrder = DropSnapshotsOrder | MomentsOrder | RoundOrder | TakeOverOrder;

/** The node answers with its `NodeMoments`, and changes nothing. */
export interface MomentsOrder {
  readonly kind: "moments";
}

/** Makes new pooled copies of this node that have one moment of pooled copies, with their labels. It stops no task. */
export interface SnapshotOrder {
  readonly kind: "snapshot";
  readonly copies: readonly {
    readonly key: string;
    readonly from: CopyName;
    readonly to: CopyName;
  }[];
}

/** The primary completes a round that begins after the order. It answers with that round's moment. */
export interface RoundOrder {
  readonly kind: "round";
  readonly receiverId: NodeId;
  readonly keys: readonly string[];
  /** This is the last round. It fails unless the copies had this hold, and no running container, from its start to its end. */
  readonly holdId?: string;
  /**
   * By key, the ids of the copies that the receiver will clone from the last round. The primary stores that round as
   * a moment of these copies, so a user can start it if the receiver is lost before it has a standby.
   */
  readonly cloneIds?: Readonly<Record<string, string>>;
}

/**
 * The standby waits until its stored assignments have the revocation, and the leases have ended. It then takes no
 * further rounds while they are revoked, and answers with its newest moment that has the volumes under these leases.
 */
export interface TakeOverOrder {
  readonly kind: "take-over";
  readonly revokedBy: string;
  readonly volumes: readonly Required<Pick<MomentVolume, "copyId" | "key" | "leaseId">>[];
}

/** Makes new pooled copies with the content of snapshots of this node. They are durable when the order ends. */
export interface CloneOrder {
  readonly kind: "clone";
  readonly copies: readonly {
    readonly from: SnapshotName;
    readonly to: CopyName;
    readonly labels: Readonly<Record<string, string>>;
  }[];
}

/** Removes the node's snapshots of a volume. It is refused while the node's assignments replicate that volume. */
export interface DropSnapshotsOrder {
  readonly kind: "drop-snapshots";
  readonly key: string;
}
