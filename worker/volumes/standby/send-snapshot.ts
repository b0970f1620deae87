/** Sends one snapshot to a receiver, and waits until it is durable there. */
import { childController, onAbort, pause } from "../../../shared/async/signals.js";
import { within } from "../../../shared/async/time-limit.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { AcceptedVolume, OfferRequest } from "../../../shared/model/standby/round-messages.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { UnusableParentError } from "../pool/snapshots.js";
import { observeTransfer, type SeenTransfer, stallOf } from "./core/stall.js";
import { MeteredConnection } from "./metered-connection.js";
import type { RoundLink } from "./round-link.js";
import type { SnapshotCatalog } from "./snapshot-catalog.js";

/** A receiver that is silent for this long has failed the round. The next one begins at once. */
export const SILENCE_LIMIT_MS = 5 * SECOND_MS;
/** A transfer of all content begins again from its start, so it outlasts a longer interruption. */
const FULL_SILENCE_LIMIT_MS = 30 * SECOND_MS;
/** A receiver that fails closes the connection, and has this long to report the cause. */
const CAUSE_WAIT_MS = SECOND_MS;

export interface SendContext {
  readonly link: RoundLink;
  readonly catalog: SnapshotCatalog;
  /** Gets the number of a volume's bytes that have arrived since its last call. */
  readonly onBytes: (key: string, bytes: number) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Makes a call that fails if the receiver is silent. */
export function callWithin<T>(
  clock: Clock,
  limitMs: number,
  signal: AbortSignal,
  call: (limited: AbortSignal) => Promise<T>,
): Promise<T> {
  return within({ clock, signal }, limitMs, "the answer of the receiver", (limited) =>
    call(limited.signal),
  );
}

/** Sends the snapshot unless the receiver has it, as a difference if that is possible. The caller has pinned it. */
export async function sendMissing(
  context: SendContext,
  volume: AcceptedVolume,
  snapshotId: string,
  signal: AbortSignal,
): Promise<void> {
  if (volume.snapshotIds.includes(snapshotId)) return;
  const full = { key: volume.key, copyId: volume.copyId, snapshotId };
  const parent = context.catalog.newestOf(volume);
  if (parent === undefined) return transfer(context, full, signal);
  using _pins = context.catalog.pin([parent]);
  try {
    await transfer(context, { ...full, parentId: parent.id }, signal);
  } catch (error) {
    if (!(error instanceof UnusableParentError)) throw error;
    context.logger.warn({ volume: full.key, reason: error.message }, "sending all of a volume");
    await transfer(context, full, signal);
  }
}

async function transfer(
  context: SendContext,
  offer: OfferRequest,
  signal: AbortSignal,
): Promise<void> {
  const { catalog, clock, link } = context;
  const call = <T>(work: (limited: AbortSignal) => Promise<T>): Promise<T> =>
    callWithin(clock, SILENCE_LIMIT_MS, signal, work);
  const { transferId } = await call((limited) => link.offer(offer, limited));
  const connection = new MeteredConnection(
    await call((limited) => link.connect(transferId, limited)),
  );
  using ending = childController(signal);
  onAbort(ending.signal, () => connection.destroy());
  const sending = catalog
    .send({ key: offer.key, id: offer.snapshotId }, offer.parentId, connection, ending.signal)
    .catch(async (error: unknown) => {
      if (connection.wasClosedByPeer) await pause(clock, CAUSE_WAIT_MS, ending.signal);
      ending.abort(error);
    });
  try {
    await awaitDurable(context, { offer, transferId, connection }, ending.signal);
  } finally {
    ending.abort(new UnavailableError("the transfer has ended"));
    await sending;
  }
}

async function awaitDurable(
  { clock, link, onBytes }: SendContext,
  { connection, offer, transferId }: Transfer,
  signal: AbortSignal,
): Promise<void> {
  const limitMs = offer.parentId === undefined ? FULL_SILENCE_LIMIT_MS : SILENCE_LIMIT_MS;
  let seen: SeenTransfer = { bytes: 0, progressMs: clock.nowMs() };
  for (;;) {
    const answer = await callWithin(clock, limitMs, signal, (limited) =>
      link.poll({ transferId }, limited),
    );
    onBytes(offer.key, Math.max(0, answer.bytes - seen.bytes));
    if (answer.isDurable) return;
    if (answer.refusesParent)
      throw new UnusableParentError(`the receiver cannot apply the changes of volume ${offer.key}`);
    const sent = { bytes: connection.sentBytes, hasEnded: connection.writableEnded };
    seen = observeTransfer(seen, sent, answer, clock.nowMs());
    const stall = stallOf(seen, limitMs, clock.nowMs());
    if (stall !== undefined)
      throw new UnavailableError(`the transfer of volume ${offer.key} makes no progress: ${stall}`);
  }
}

interface Transfer {
  readonly offer: OfferRequest;
  readonly transferId: string;
  readonly connection: MeteredConnection;
}
