/** How long a request waits for the leader: enough for an election, short enough for API clients. */
export const LEADER_TIMEOUT_MS = 5_000;
