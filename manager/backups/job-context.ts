/** One call of the storage: what it works with, and how it waits. */
import { childController } from "../../shared/async/signals.js";
import { formatDuration } from "../../shared/core/format-duration.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { ImageStore } from "../images/image-store.js";
import type { NodeRooms } from "../node-access/tunnels/node-rooms.js";
import type { Tunnels } from "../node-access/tunnels/tunnels.js";
import type { StoreAccess } from "../store/store-access.js";
import type { StorageJob } from "./backup-storage.js";

export interface StorageOptions {
  readonly store: StoreAccess;
  readonly tunnels: Pick<Tunnels, "open">;
  readonly rooms: NodeRooms;
  /** The state of the cluster as a backup, unencrypted. */
  readonly state: () => AsyncIterable<Uint8Array>;
  readonly images: Pick<ImageStore, "read">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export type Work = StorageJob & StorageOptions;

/** Waits poll, because a busy cluster commits far more often than this. */
const POLL_MS = 50;

/** @throws what `check` throws; UnavailableError with the text of `late` after the limit */
export async function until<T>(
  { clock, signal }: Pick<Work, "clock" | "signal">,
  check: () => T | false | undefined,
  limitMs: number,
  late: () => string,
): Promise<T> {
  const deadlineMs = clock.nowMs() + limitMs;
  for (;;) {
    const found = check();
    if (found !== undefined && found !== false) return found;
    if (clock.nowMs() >= deadlineMs) throw new UnavailableError(late());
    await clock.sleep(POLL_MS, signal);
  }
}

/** Runs `part` with a signal that also aborts after the limit. */
export async function within<W extends Pick<Work, "clock" | "signal">, T>(
  work: W,
  limitMs: number,
  what: string,
  part: (limited: W) => Promise<T>,
): Promise<T> {
  using limited = childController(work.signal);
  const late = new UnavailableError(`${what} took longer than ${formatDuration(limitMs)}`);
  const timer = work.clock.after(limitMs, () => limited.abort(late));
  try {
    return await part({ ...work, signal: limited.signal });
  } finally {
    timer.cancel();
  }
}
