/** Carries out `take-over` on a standby: it waits for the end of the leases, and then fixes its newest moment. */
import { within } from "../../../shared/async/time-limit.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Replication } from "../../../shared/model/standby/replication.js";
import type { TakeOverOrder } from "../../../shared/model/standby/standby-orders.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { LEASE_END_MS, type LeaseGrantor } from "../../../shared/standby/lease-grantor.js";
import { fencedMoment, hasRevocation } from "./core/admission.js";
import { ageMs, type HostTime } from "./core/age.js";
import { momentWith, type StoredMoment, withTakeOver } from "./core/ledger.js";
import type { LedgerStore } from "./ledger-store.js";
import type { Receiver } from "./receiver.js";
import { ROUND_PERIOD_MS } from "./sender.js";
import type { SnapshotCatalog } from "./snapshot-catalog.js";

/** The leader stores the revocation before it gives the order. */
const REVOCATION_LIMIT_MS = 30 * SECOND_MS;
/** A primary that works calls once in each period, and once a second during a transfer. */
const SILENT_AFTER_MS = ROUND_PERIOD_MS + SECOND_MS;
/** The next round begins within a period, and gets as long again. Visitors wait meanwhile. */
const LAST_ROUND_LIMIT_MS = 2 * ROUND_PERIOD_MS;
/**
 * Even the longest freeze and the rest after it take less time. If the moment is older and no transfer runs,
 * the primary's rounds fail, for example because its engine is down.
 */
const STALLED_AFTER_MS = 15 * SECOND_MS;

export interface TakeOverParts {
  readonly incoming: () => readonly Replication[];
  readonly receiver: Receiver;
  readonly ledger: LedgerStore;
  readonly catalog: SnapshotCatalog;
  readonly grantor: Pick<LeaseGrantor, "untilEnded">;
  readonly now: () => HostTime;
  readonly clock: Clock;
}

/** @throws FailedPreconditionError there is no moment that proves the fence */
export async function takeOver(
  parts: TakeOverParts,
  order: TakeOverOrder,
  signal: AbortSignal,
): Promise<StoredMoment> {
  const { catalog, clock, grantor, incoming, ledger, receiver } = parts;
  const { revokedBy, volumes } = order;
  const key = volumes[0]?.key ?? "";
  await within({ clock, signal }, REVOCATION_LIMIT_MS, "the arrival of the revocation", (limited) =>
    awaitRevocation(parts, order, limited.signal),
  );
  const leaseIds = volumes.map(({ leaseId }) => leaseId);
  // A surrender ends the leases sooner, but a round that is under way needs its time all the same.
  const limitMs = clock.nowMs() + LEASE_END_MS + LAST_ROUND_LIMIT_MS;
  await grantor.untilEnded(leaseIds, signal);
  if (momentWith(ledger.current, key)?.takenOverBy !== revokedBy)
    await awaitLastRound(parts, key, limitMs, signal);
  await catalog.refresh(signal, "exact");
  const checked = (): StoredMoment => {
    if (!hasRevocation(incoming(), order))
      throw new UnavailableError("the leases are no longer revoked");
    return fencedMoment(receiver.moments, order);
  };
  await ledger.save((before) => withTakeOver(before, key, revokedBy), checked);
  return checked();
}

async function awaitRevocation(
  { incoming, receiver }: TakeOverParts,
  order: TakeOverOrder,
  signal: AbortSignal,
): Promise<void> {
  while (!hasRevocation(incoming(), order)) {
    await receiver.changes.wait(signal);
    signal.throwIfAborted();
  }
}

/** A round that begins after the end of the leases has every write that a visitor has seen. */
async function awaitLastRound(
  { clock, ledger, now, receiver }: TakeOverParts,
  key: string,
  limitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const ended = now();
  for (;;) {
    const moment = momentWith(ledger.current, key);
    if (moment === undefined) return;
    const { began, primaryId } = moment;
    if (began.bootId === ended.bootId && began.uptimeMs >= ended.uptimeMs) return;
    const untilStalledMs = Math.max(
      STALLED_AFTER_MS - ageMs(began, now()),
      SILENT_AFTER_MS - receiver.timeSincePollMs(primaryId),
    );
    const waitMs = Math.min(
      limitMs - clock.nowMs(),
      SILENT_AFTER_MS - receiver.silenceMs(primaryId),
      untilStalledMs,
    );
    if (waitMs <= 0) return;
    await receiver.changes.waitAtMost(clock, waitMs, signal);
    signal.throwIfAborted();
  }
}
