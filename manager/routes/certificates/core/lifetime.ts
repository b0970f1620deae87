/** When a certificate is renewed, and when users are warned of its end. Times are of the wall clock. */
import { DAY_MS } from "../../../../shared/core/time.js";
import { stableHash } from "../../../../shared/model/stable-hash.js";
import type { StoredRecord } from "../../../../shared/records/record.js";

const WARNING_MAX_MS = 14 * DAY_MS;

/**
 * A third of the lifetime is left then, and up to a thirtieth more, which spreads the names of one day
 * over three. The lifetime counts from the arrival, so a backdated certificate is not due at once.
 */
export function renewalMs({
  createdAtMs,
  facts: { notAfterMs },
  key,
}: StoredRecord<"acme-certificate" | "local-certificate">): number {
  const spread = stableHash(key).low / 2 ** 32;
  return notAfterMs - (notAfterMs - createdAtMs) * (1 / 3 + spread / 30);
}

/** A certificate is expiring from then on. Renewals have had at least half of their time. */
export function warningMs({
  notBeforeMs,
  notAfterMs,
}: Record<"notBeforeMs" | "notAfterMs", number>): number {
  return notAfterMs - Math.min(WARNING_MAX_MS, (notAfterMs - notBeforeMs) / 6);
}
