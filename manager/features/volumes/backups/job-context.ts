/** The context of one call of the storage, and the function with which such a call waits. */
import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { NodeRooms } from "../../../dispatcher/node-access/tunnels/node-rooms.js";
import type { Tunnels } from "../../../dispatcher/node-access/tunnels/tunnels.js";
import type { StoreAccess } from "../../../store/store-access.js";
import type { ImageStore } from "../../images/image-store.js";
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

export type JobContext = StorageJob & StorageOptions;

/** Waits poll, because a busy cluster commits far more often than this. */
const POLL_MS = 50;

/**
 * Polls until `check` returns a result.
 * @throws UnavailableError the limit has passed; any error of `check`
 */
export async function until<T>(
  { clock, signal }: Pick<JobContext, "clock" | "signal">,
  check: () => T | false | undefined,
  limitMs: number,
  timeoutMessage: () => string,
): Promise<T> {
  const deadlineMs = clock.nowMs() + limitMs;
  for (;;) {
    const found = check();
    if (found !== undefined && found !== false) return found;
    if (clock.nowMs() >= deadlineMs) throw new UnavailableError(timeoutMessage());
    await clock.sleep(POLL_MS, signal);
  }
}
