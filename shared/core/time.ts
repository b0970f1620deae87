/** Units of time. Skep counts in milliseconds, and Docker's API in nanoseconds. */

export const SECOND_MS = 1_000;
export const MINUTE_MS = 60 * SECOND_MS;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

export const NS_PER_MS = 1_000_000;
export const SECOND_NS = SECOND_MS * NS_PER_MS;
export const MINUTE_NS = 60 * SECOND_NS;
export const HOUR_NS = 60 * MINUTE_NS;
export const DAY_NS = 24 * HOUR_NS;
