/** The snapshots of a set at one time. */

export interface SnapshotName {
  /** The key of the volume's record. */
  readonly key: string;
  /** It is the same on every node that has the snapshot. */
  readonly id: string;
}

export interface MomentVolume {
  readonly key: string;
  /** The copy of which the snapshot was taken. */
  readonly copyId: string;
  /** A volume that has not changed keeps its snapshot from the moment before. */
  readonly snapshotId: string;
  /** The lease by which the primary had fenced the copy. */
  readonly leaseId?: string;
}

/** The snapshots of a move's last round, as a moment of the copies that are cloned from them. It proves no fence. */
export function asMomentOfClones(
  volumes: readonly MomentVolume[],
  cloneIds: Readonly<Record<string, string>> = {},
): MomentVolume[] {
  return Object.entries(cloneIds).flatMap(([key, copyId]) =>
    volumes
      .filter((volume) => volume.key === key)
      .map(({ snapshotId }) => ({ key, copyId, snapshotId })),
  );
}

/** The newest moment of a set that is durable on a receiver. */
export interface ReceivedMoment {
  readonly volumes: readonly MomentVolume[];
  /** The time since the last complete round began. */
  readonly ageMs: number;
}

/** A volume that is on its way to a receiver, and in none of its moments yet. */
export interface FirstTransfer {
  readonly key: string;
  /** How much of it has arrived. */
  readonly bytes: number;
}

/** What a node has received. */
export interface NodeMoments {
  /** A volume is in at most one of them. */
  readonly moments: readonly ReceivedMoment[];
  readonly transfers: readonly FirstTransfer[];
}
