/**
 * When the leader asks an authority for renewal information (ARI, RFC 9773), and what it keeps of
 * it.
 */
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../../shared/core/time.js";
import type { RenewalInfo, RenewalWindow } from "../../../../../shared/records/certificates.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import { renewalMs } from "./lifetime.js";

/** The default and the limits of `Retry-After` are those that section 4.3 suggests. */
const INTERVAL = { defaultMs: 6 * HOUR_MS, minMs: MINUTE_MS, maxMs: DAY_MS };
const AFTER_OUTAGE_MS = HOUR_MS;

/** An answer is empty if the directory has no renewal information. */
export interface RenewalAnswer {
  readonly window?: RenewalWindow;
  readonly retryAfterMs?: number;
  readonly problem?: string;
}

/** @returns undefined if the body of the response has no valid window */
export function parseWindow(body: unknown): RenewalWindow | undefined {
  type Body = { suggestedWindow?: { start?: unknown; end?: unknown } | null } | null;
  const { start, end } = (body as Body)?.suggestedWindow ?? {};
  if (typeof start !== "string" || typeof end !== "string") return undefined;
  const startMs = Date.parse(start);
  const endMs = Date.parse(end);
  return startMs < endMs ? { startMs, endMs } : undefined;
}

/** An answer without a window leaves the earlier one in force. */
export function nextRenewalInfo(
  previous: RenewalInfo | undefined,
  { problem, retryAfterMs, window = previous?.window }: RenewalAnswer,
  nowMs: number,
): RenewalInfo {
  const wantedMs = retryAfterMs ?? (problem === undefined ? INTERVAL.defaultMs : AFTER_OUTAGE_MS);
  const delayMs = Math.min(INTERVAL.maxMs, Math.max(INTERVAL.minMs, wantedMs));
  return { ...(window && { window }), askAtMs: nowMs + delayMs };
}

/**
 * @returns infinity once the renewal is due, so that a later window does not interrupt its order
 */
export function askAtMs(certificate: StoredRecord<"acme-certificate">, nowMs: number): number {
  if (renewalMs(certificate) <= nowMs) return Infinity;
  const atMs = certificate.facts.renewal?.askAtMs ?? nowMs;
  // A time that far ahead was stored while the clock was wrong.
  return atMs > nowMs + 2 * INTERVAL.maxMs ? nowMs : atMs;
}
