/**
 * Ends responses that their clients do not read. A response of the API's own routes is built at once,
 * so an unread one costs memory; streams only go on as fast as they are read.
 */
import type { ServerResponse } from "node:http";

import type { Clock } from "../../shared/ports/clock.js";
import { SharedLimit } from "../../shared/shared-limit.js";

/** A smaller response fits into the kernel's buffer, whether the client reads it or not. */
const SMALL_BYTES = 128 * 1024;
/** This is enough for ten slow clients that each list 5,000 services of 5 KB. */
const UNREAD_BYTES_MAX = 256 * 1024 * 1024;
/** A response counts towards the limit only after this time, in which a client that reads takes most of it. */
const GRACE_MS = 1_000;
/** A client gets this time for pauses, plus the time that its response takes at the slowest rate. */
const READ_MS = 30_000;
const SLOWEST_BYTES_PER_MS = 64;

/** This limit covers all clients: whole responses, and what event streams have buffered. */
export const UNREAD = new SharedLimit(UNREAD_BYTES_MAX);

/** Converts a large text to bytes, because a text would be in memory three times while it is sent. */
export function asBytes(payload: unknown): unknown {
  return typeof payload === "string" && payload.length >= SMALL_BYTES
    ? Buffer.from(payload)
    : payload;
}

/** @param bytes of the response, which is sent now */
export function limitUnread(
  response: ServerResponse,
  bytes: number,
  { clock, unread = UNREAD }: { readonly clock: Clock; readonly unread?: SharedLimit },
): void {
  if (bytes < SMALL_BYTES) return;
  const end = (): void => void response.destroy();
  const timer = clock.after(READ_MS + bytes / SLOWEST_BYTES_PER_MS, end);
  const grace = clock.after(GRACE_MS, () => unread.occupy(end, response.writableLength));
  const release = (): void => {
    timer.cancel();
    grace.cancel();
    unread.release(end);
  };
  response.once("finish", release).once("close", release);
}
