/** Tells a connection that hangs from a transfer that is only slow. */
import { MINUTE_MS } from "../../../../shared/core/time.js";
import type { PollResponse } from "../../../../shared/model/standby/round-messages.js";

/** `btrfs send` may read metadata for minutes before it writes, and a receiver may sync for as long. */
const DISK_LIMIT_MS = 15 * MINUTE_MS;

export interface SeenTransfer {
  readonly bytes: number;
  /** When the receiver last had more bytes than before. */
  readonly progressMs: number;
  /** Since when the receiver waits for what has been sent. */
  readonly waitingMs?: number;
}

export function observeTransfer(
  before: SeenTransfer,
  sent: { readonly bytes: number; readonly hasEnded: boolean },
  { awaitsBytes, bytes }: PollResponse,
  nowMs: number,
): SeenTransfer {
  const seen = bytes > before.bytes ? { bytes, progressMs: nowMs } : before;
  const isUnderWay = sent.bytes > bytes || sent.hasEnded;
  if (awaitsBytes && isUnderWay) return { waitingMs: nowMs, ...seen };
  return { bytes: seen.bytes, progressMs: seen.progressMs };
}

/** @returns why the transfer must be given up, or undefined */
export function stallOf(
  { progressMs, waitingMs }: SeenTransfer,
  silenceLimitMs: number,
  nowMs: number,
): string | undefined {
  if (waitingMs !== undefined && nowMs - waitingMs >= silenceLimitMs) return "the connection hangs";
  return nowMs - progressMs >= DISK_LIMIT_MS ? "the pool of one of the hosts hangs" : undefined;
}
