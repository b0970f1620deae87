/**
 * Splits work that exceeds the size limit of a command into several commands. Each command is
 * atomic; other writes may be applied between them, so the changes for an item must be valid on
 * whatever state they meet.
 */
import { CHANGES_PER_COMMAND_MAX, COMMAND_BYTES_MAX } from "./limits.js";
import type { StoreWriter, Transaction } from "./store-access.js";

/**
 * A batch ends at half of the limit, because the changes of its last item may be as large as all
 * before them.
 */
const BATCH_CHANGES = CHANGES_PER_COMMAND_MAX / 2;
const BATCH_BYTES = COMMAND_BYTES_MAX / 2;

/** So many batches saturate the log, and leave most of the in-flight limit to other writers. */
const BATCHES_IN_FLIGHT = 8;

export interface BatchOptions {
  /** No further command is proposed once it is aborted. */
  readonly signal: AbortSignal;
}

/**
 * Calls `write` once for each item, in order, and resolves once every command is committed. Items
 * without changes add nothing to a command.
 * @throws the first error of `write` or of a command, once all proposed commands have settled:
 *   earlier commands, and possibly some later ones, are committed. Also the signal's reason.
 */
export async function updateInBatches<Item>(
  store: StoreWriter,
  items: readonly Item[],
  write: (tx: Transaction, item: Item) => void,
  { signal }: BatchOptions,
): Promise<void> {
  const inFlight: Promise<void>[] = [];
  const failures: unknown[] = [];
  const progress = { next: 0, threw: false };
  const writeBatch = (tx: Transaction): void => {
    // `update` runs this at once, but reports an error only later. The flag stops the loop below in time.
    progress.threw = true;
    while (progress.next < items.length && hasRoom(tx)) write(tx, items[progress.next++] as Item);
    progress.threw = false;
  };
  const shouldContinue = (): boolean => !progress.threw && failures.length === 0 && !signal.aborted;
  while (progress.next < items.length && shouldContinue()) {
    const batch = store.update(writeBatch).catch((error: unknown) => void failures.push(error));
    inFlight.push(batch);
    if (inFlight.length >= BATCHES_IN_FLIGHT) await inFlight.shift();
  }
  await Promise.all(inFlight);
  if (failures.length > 0) throw failures[0];
  if (progress.next < items.length) signal.throwIfAborted();
}

export function hasRoom({ size }: Transaction): boolean {
  return size.changes < BATCH_CHANGES && size.bytes < BATCH_BYTES;
}
