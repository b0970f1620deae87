/** Divides a host's memory and processes between its tasks and everything else. */
import { MIB } from "../../../shared/core/bytes.js";
import { DAY_MS } from "../../../shared/core/time.js";

/** A manager with Docker and a router needs about 350 MiB. */
const BASE_RESERVE_BYTES = 384 * MIB;
/**
 * The reserve grows by this share of the memory, because larger hosts have more containers and
 * larger tables in the kernel.
 */
const RESERVE_SHARE = 0.05;
/** Tasks get at least this much memory. Less would not even start the router. */
const MIN_TASK_BYTES = 64 * MIB;
const TASK_PIDS_SHARE = 0.75;
/** Unused promised memory stays on offer this long, which outlasts a drain for repairs. */
const PROMISE_KEPT_MS = 7 * DAY_MS;

export interface HostSize {
  readonly memoryBytes: number;
  readonly swapBytes: number;
  readonly pids: number;
}

export interface Budget {
  /** The limits of all tasks together. */
  readonly limits: HostSize;
  /** The memory that tasks may reserve. */
  readonly offeredBytes: number;
}

/**
 * Reservations beyond the usual offer, which were placed before an upgrade or before the reserve grew.
 * The node goes on offering this much, so that these tasks can be replaced.
 */
export interface PromisedMemory {
  readonly bytes: number;
  /** The time on the wall clock since which the tasks have reserved less than `bytes`. */
  readonly unusedSinceMs?: number;
}

export const NO_PROMISE: PromisedMemory = { bytes: 0 };

export function leavesRoom(host: HostSize, reserveBytes: number): boolean {
  return host.memoryBytes - reserveBytes >= MIN_TASK_BYTES;
}

/** @param chosenBytes the value of `--reserved-memory` */
export function budgetOf(
  host: HostSize,
  chosenBytes: number | undefined,
  promisedBytes = 0,
): Budget {
  const total = host.memoryBytes;
  const isChosen = chosenBytes !== undefined && leavesRoom(host, chosenBytes);
  const defaultReserve = Math.min(BASE_RESERVE_BYTES + RESERVE_SHARE * total, total / 2);
  const rest = wholeMebibytes(total - (isChosen ? chosenBytes : defaultReserve));
  // A promise reduces the reserve, but never below what the daemons need.
  const usablePromise = wholeMebibytes(Math.min(promisedBytes, total - BASE_RESERVE_BYTES));
  const memoryBytes = Math.max(rest, usablePromise);
  return {
    offeredBytes: Math.max(rest, Math.min(promisedBytes, total)),
    limits: {
      memoryBytes,
      swapBytes: wholeMebibytes(Math.min(host.swapBytes / 2, memoryBytes)),
      pids: Math.floor(host.pids * TASK_PIDS_SHARE),
    },
  };
}

/** @returns `before` itself if nothing has changed */
export function nextPromise(
  before: PromisedMemory,
  node: { readonly placedBytes: number; readonly usualOfferBytes: number },
  nowMs: number,
): PromisedMemory {
  const bytes = node.placedBytes > node.usualOfferBytes ? node.placedBytes : 0;
  if (bytes === before.bytes && before.unusedSinceMs === undefined) return before;
  if (bytes >= before.bytes) return { bytes };
  if (before.unusedSinceMs === undefined) return { ...before, unusedSinceMs: nowMs };
  return nowMs - before.unusedSinceMs < PROMISE_KEPT_MS ? before : { bytes };
}

/** The kernel rounds a limit to pages, so only such a limit reads back as it was written. */
function wholeMebibytes(bytes: number): number {
  return Math.floor(bytes / MIB) * MIB;
}
