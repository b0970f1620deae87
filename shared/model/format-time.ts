/** Formats timestamps for Go clients. */

/**
 * RFC 3339 in UTC.
 * @param ms since 1970; an invalid time gives Go's zero time
 */
export function formatTime(ms: number): string {
  const time = new Date(ms);
  return Number.isNaN(time.getTime()) ? NO_TIME : time.toISOString();
}

/** Go's zero time. */
const NO_TIME = "0001-01-01T00:00:00Z";
