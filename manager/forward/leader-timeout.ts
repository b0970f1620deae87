/** How long a request waits for a leader: enough for an election, short enough for API clients. */
export const LEADER_TIMEOUT_MS = 5_000;

/**
 * How much longer it waits for a leader that is known, but busy or far away. Clients of the API may
 * give up after half a minute.
 */
export const SLOW_LEADER_MS = 15_000;
