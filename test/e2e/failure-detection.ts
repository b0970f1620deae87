/** Settings for clusters in tests that are not about failure detection. */
import type { SwarmInitRequest } from "../../shared/docker-api/swarm-spec.js";
import { patienceMs } from "../setup/patience.js";

const NANOSECONDS_PER_MS = 1_000_000;

/** No node is down because its daemon or engine had no processor for a while. */
const NODE_LIMIT_MS = patienceMs(120_000);

/** Flags of `skep swarm init` and `skep swarm update`. */
export const RELAXED_NODE_FLAGS = ["silence", "session", "engine"].map(
  (kind) => `--${kind}-limit=${NODE_LIMIT_MS}ms`,
);

/** The same for the field `Dispatcher` of the cluster's spec. */
const RELAXED_DISPATCHER = {
  SilenceLimit: NODE_LIMIT_MS * NANOSECONDS_PER_MS,
  SessionLimit: NODE_LIMIT_MS * NANOSECONDS_PER_MS,
  EngineLimit: NODE_LIMIT_MS * NANOSECONDS_PER_MS,
};

/** Two seconds. A test that loses its leader waits for an election, so this stays moderate. */
export const RELAXED_ELECTION_TICKS = 40;

/** For `init`: no manager loses the lead and no node is down because the machine is busy. */
export const RELAXED: SwarmInitRequest = {
  Spec: { Dispatcher: RELAXED_DISPATCHER, Raft: { ElectionTick: RELAXED_ELECTION_TICKS } },
};
