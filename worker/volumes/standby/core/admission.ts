/** What a receiver accepts. It trusts only its stored assignments, and the node id in the caller's certificate. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
  PermissionDeniedError,
} from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { MomentVolume } from "../../../../shared/model/standby/moment.js";
import type {
  ReplicatedVolume,
  Replication,
} from "../../../../shared/model/standby/replication.js";
import type { TakeOverOrder } from "../../../../shared/model/standby/standby-orders.js";
import { type Ledger, momentWith, type StoredMoment } from "./ledger.js";

/** The id of a snapshot becomes part of a path. */
const ID = /^[a-z\d][\w-]{0,63}$/i;

type Copy = Pick<MomentVolume, "copyId" | "key">;

/** @param incoming the replications in which this node is the receiver @throws PermissionDeniedError */
export function assignedSet(
  incoming: readonly Replication[],
  primaryId: NodeId,
  setName: string,
): Replication {
  const found = incoming.find((set) => set.primaryId === primaryId && set.setName === setName);
  if (found === undefined)
    throw new PermissionDeniedError(`the receiver expects no such rounds from node ${primaryId}`);
  return found;
}

export function isAssigned(
  incoming: readonly Replication[],
  primaryId: NodeId,
  copy: Copy,
): boolean {
  return incoming.some(
    (set) => set.primaryId === primaryId && set.volumes.some((volume) => isSameCopy(volume, copy)),
  );
}

export function isSameCopy(a: Copy, b: Copy): boolean {
  return a.key === b.key && a.copyId === b.copyId;
}

/** @throws PermissionDeniedError, InvalidArgumentError */
export function checkVolume(
  incoming: readonly Replication[],
  primaryId: NodeId,
  volume: MomentVolume & { readonly parentId?: string },
): void {
  if (!isAssigned(incoming, primaryId, volume))
    throw new PermissionDeniedError(`the receiver expects no such copy from node ${primaryId}`);
  const { key, leaseId, parentId, snapshotId } = volume;
  if ([snapshotId, parentId, leaseId].some((id) => id !== undefined && !ID.test(id)))
    throw new InvalidArgumentError(`a snapshot or a lease of volume ${key} has an invalid id`);
}

/** @throws PermissionDeniedError, InvalidArgumentError */
export function checkMoment(set: Replication, volumes: readonly MomentVolume[]): void {
  for (const volume of volumes) checkVolume([set], set.primaryId, volume);
  if (volumes.length === 0 || new Set(volumes.map(({ key }) => key)).size < volumes.length)
    throw new InvalidArgumentError("a snapshot must have at least one volume, and each only once");
}

/** A moment that a recovery has got must stay the newest while its leases are revoked. @throws FailedPreconditionError */
export function checkNotTakenOver(ledger: Ledger, volumes: readonly ReplicatedVolume[]): void {
  for (const { key, name, revokedBy } of volumes) {
    if (revokedBy !== undefined && momentWith(ledger, key)?.takenOverBy === revokedBy)
      throw new FailedPreconditionError(`the standby has taken over volume ${name}`);
  }
}

/** Whether the assignments revoke all leases of the order, for its operation. */
export function hasRevocation(
  incoming: readonly Replication[],
  { revokedBy, volumes }: TakeOverOrder,
): boolean {
  const revoked = incoming
    .flatMap((set) => set.volumes)
    .filter((volume) => volume.revokedBy === revokedBy);
  return volumes.every((wanted) => revoked.some((volume) => isSameLease(volume, wanted)));
}

/** The moment that has all volumes of the order under its leases. @throws FailedPreconditionError */
export function fencedMoment(
  moments: readonly StoredMoment[],
  { volumes }: TakeOverOrder,
): StoredMoment {
  const keys = volumes.map(({ key }) => key).join(", ");
  const moment = moments.find((stored) =>
    volumes.every((wanted) => stored.volumes.some((volume) => isSameCopy(volume, wanted))),
  );
  if (moment === undefined)
    throw new FailedPreconditionError(`the standby has no complete snapshot of ${keys}`);
  if (!volumes.every((wanted) => moment.volumes.some((volume) => isSameLease(volume, wanted))))
    throw new FailedPreconditionError(
      `the primary had no fence in place at the standby's newest snapshot of ${keys}, so it may still serve`,
    );
  return moment;
}

function isSameLease(a: Omit<MomentVolume, "snapshotId">, b: typeof a): boolean {
  return isSameCopy(a, b) && a.leaseId === b.leaseId;
}
