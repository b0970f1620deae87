/**
 * When a certificate is renewed, and when users are warned of its end. Times are of the wall clock.
 */
import { DAY_MS, HOUR_MS } from "../../../../../shared/core/time.js";
import { stableHash } from "../../../../../shared/model/stable-hash.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";

const WARNING_MAX_MS = 14 * DAY_MS;
/**
 * The lifetime divided by this is left when the warning begins, unless that exceeds the maximum.
 */
const WARNING_DIVISOR = 6;

/**
 * Each name has its own point in the authority's window. Without a window, a third of the lifetime
 * is left, and up to a thirtieth more, which spreads the names of one day over three. The lifetime
 * counts from the arrival, so a backdated certificate is not due at once.
 */
export function renewalMs(record: StoredRecord<"acme-certificate" | "local-certificate">): number {
  const { createdAtMs, facts, key } = record;
  const lifeMs = facts.notAfterMs - createdAtMs;
  // The name decides on a fraction from 0 to 1.
  const spread = stableHash(key).low / 2 ** 32;
  const window = record.kind === "acme-certificate" ? record.facts.renewal?.window : undefined;
  if (window === undefined) return facts.notAfterMs - lifeMs * (1 / 3 + spread / 30);
  // A wrong window must neither cause a loop of orders, nor delay the renewal until the warning.
  const earliestMs = createdAtMs + Math.min(HOUR_MS, lifeMs / 3);
  const latestMs = facts.notAfterMs - lifeMs / 5;
  const suggestedMs = window.startMs + (window.endMs - window.startMs) * spread;
  return Math.min(latestMs, Math.max(earliestMs, suggestedMs));
}

/** The time from which a certificate counts as expiring. Its renewal has begun earlier. */
export function warningMs({
  notBeforeMs,
  notAfterMs,
}: Record<"notBeforeMs" | "notAfterMs", number>): number {
  return notAfterMs - Math.min(WARNING_MAX_MS, (notAfterMs - notBeforeMs) / WARNING_DIVISOR);
}
