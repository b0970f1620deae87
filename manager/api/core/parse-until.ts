/** The `until` filter of prune requests. */
import { NS_PER_MS } from "../../../shared/core/time.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { parseTimestamp } from "../../../shared/model/timestamp.js";

/**
 * @param nowMs wall clock
 * @returns ms since 1970
 * @throws MalformedRequestError
 */
export function parseUntil(text: string, nowMs: number): number {
  const atNs = parseTimestamp(text, nowMs);
  if (atNs !== undefined) return Number(atNs / BigInt(NS_PER_MS));
  throw new MalformedRequestError(
    `invalid filter 'until=${text}': must be a duration such as 24h, or a time such as 2026-01-31T10:00:00`,
  );
}
