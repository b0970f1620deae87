/** What a host remembers about its snapshots: the moments that it has received, and which other snapshots must stay. */
import { DAY_MS, HOUR_MS } from "../../../../shared/core/time.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { MomentVolume, SnapshotName } from "../../../../shared/model/standby/moment.js";
import type { HostTime } from "./age.js";

/** An old snapshot takes the room of all data that has changed since. A peer that is away for longer gets all content. */
const SHARED_FOR_MS = DAY_MS;
/** These are the standby, the target of a move, and one former peer. */
const PEERS_PER_VOLUME = 3;
/** An operation clones the snapshots of its round within seconds, or after an election. */
const ORDERED_FOR_MS = HOUR_MS;

export interface Ledger {
  /** A volume is in at most one of them. */
  readonly moments: readonly StoredMoment[];
  /** The newest is last. */
  readonly kept: readonly KeptSnapshot[];
}

export interface StoredMoment {
  readonly primaryId: NodeId;
  readonly volumes: readonly MomentVolume[];
  /** When the last round began that had these snapshots. */
  readonly began: HostTime;
  /** The id of the operation that has got this moment as the answer to its `take-over`. */
  readonly takenOverBy?: string;
}

interface KeptSnapshot extends SnapshotName {
  /** The peer that has the snapshot too. Absent if an operation has ordered it. */
  readonly peerId?: NodeId;
  readonly untilWallMs: number;
}

export const EMPTY_LEDGER: Ledger = { moments: [], kept: [] };

export function snapshotOf({ key, snapshotId }: MomentVolume): SnapshotName {
  return { key, id: snapshotId };
}

export function momentWith({ moments }: Ledger, key: string): StoredMoment | undefined {
  return moments.find(({ volumes }) => volumes.some((volume) => volume.key === key));
}

/** Whether the ledger has this moment already, except for its age. */
export function isRenewal(ledger: Ledger, { primaryId, volumes }: StoredMoment): boolean {
  return ledger.moments.some(
    (stored) =>
      stored.primaryId === primaryId &&
      stored.takenOverBy === undefined &&
      stored.volumes.length === volumes.length &&
      volumes.every((volume) => stored.volumes.some((other) => isSameVolume(volume, other))),
  );
}

function isSameVolume(a: MomentVolume, b: MomentVolume): boolean {
  return (
    a.key === b.key &&
    a.copyId === b.copyId &&
    a.snapshotId === b.snapshotId &&
    a.leaseId === b.leaseId
  );
}

/** A volume that the moment lacks stays in its earlier moment, and ages there. */
export function withMoment(ledger: Ledger, moment: StoredMoment): Ledger {
  const keys = moment.volumes.map(({ key }) => key);
  const { kept, moments } = withoutReceived(ledger, keys, moment.began.wallMs);
  return {
    moments: [...moments, moment],
    // The moment now has the newest snapshots that its primary shares.
    kept: kept.filter(({ key, peerId }) => peerId !== moment.primaryId || !keys.includes(key)),
  };
}

/** Takes the volumes out of their moments. Their snapshots stay for a time, because their primary has them too. */
export function withoutReceived(ledger: Ledger, keys: readonly string[], wallMs: number): Ledger {
  let next = { ...ledger, moments: withoutVolumes(ledger.moments, keys) };
  for (const { primaryId, volumes } of ledger.moments) {
    const leaving = volumes.filter(({ key }) => keys.includes(key)).map(snapshotOf);
    next = withShared(next, primaryId, leaving, wallMs);
  }
  return next;
}

/** Notes the newest snapshots that a peer has too. An idle volume changes the ledger only once an hour. */
export function withShared(
  ledger: Ledger,
  peerId: NodeId,
  snapshots: readonly SnapshotName[],
  wallMs: number,
): Ledger {
  const untilWallMs = wallMs + SHARED_FOR_MS;
  let { kept } = ledger;
  for (const { id, key } of snapshots) {
    const shared = kept.filter((entry) => entry.key === key && entry.peerId !== undefined);
    const known = shared.find((entry) => entry.peerId === peerId);
    if (known?.id === id && Math.abs(untilWallMs - known.untilWallMs) < HOUR_MS) continue;
    const staying = shared.filter((entry) => entry !== known).slice(1 - PEERS_PER_VOLUME);
    kept = [
      ...kept.filter((entry) => !shared.includes(entry) || staying.includes(entry)),
      { key, id, peerId, untilWallMs },
    ];
  }
  return kept === ledger.kept ? ledger : { ...ledger, kept };
}

/** Keeps the snapshots that an operation is about to clone, in place of those of an earlier order. */
export function withOrdered(ledger: Ledger, { began, volumes }: StoredMoment): Ledger {
  const untilWallMs = began.wallMs + ORDERED_FOR_MS;
  const others = ledger.kept.filter(
    ({ key, peerId }) => peerId !== undefined || !volumes.some((volume) => volume.key === key),
  );
  const ordered = volumes.map((volume) => ({ ...snapshotOf(volume), untilWallMs }));
  return { ...ledger, kept: [...others, ...ordered] };
}

export function withTakeOver(ledger: Ledger, key: string, takenOverBy: string): Ledger {
  const taken = momentWith(ledger, key);
  const moments = ledger.moments.map((moment) =>
    moment === taken ? { ...moment, takenOverBy } : moment,
  );
  return { ...ledger, moments };
}

export function withoutKey({ kept, moments }: Ledger, key: string): Ledger {
  return {
    moments: withoutVolumes(moments, [key]),
    kept: kept.filter((entry) => entry.key !== key),
  };
}

export function withoutExpired(ledger: Ledger, wallMs: number): Ledger {
  const kept = ledger.kept.filter(({ untilWallMs }) => untilWallMs > wallMs);
  return kept.length === ledger.kept.length ? ledger : { ...ledger, kept };
}

/** All snapshots that the ledger needs. */
export function neededSnapshots({ kept, moments }: Ledger): SnapshotName[] {
  return [...moments.flatMap(({ volumes }) => volumes.map(snapshotOf)), ...kept];
}

function withoutVolumes(
  moments: readonly StoredMoment[],
  keys: readonly string[],
): readonly StoredMoment[] {
  return moments
    .map((moment) => ({
      ...moment,
      volumes: moment.volumes.filter(({ key }) => !keys.includes(key)),
    }))
    .filter(({ volumes }) => volumes.length > 0);
}
