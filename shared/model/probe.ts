/** A probe: the leader asks a node, the witness, whether it reaches another one. */
import type { NodeId } from "./ids.js";

export interface Probe {
  /** Unique within the leader's term. */
  readonly probeId: number;
  readonly nodeId: NodeId;
  /** `host:port`, for TCP and for UDP. */
  readonly address: string;
}

export interface Reach {
  /** The host's kernel accepted or refused a TCP connection. A frozen host does that, too. */
  readonly hostAnswers: boolean;
  /** The host's `skepd` answered a datagram. */
  readonly daemonAnswers: boolean;
}

export interface ProbeResult extends Reach, Pick<Probe, "nodeId" | "probeId"> {}

/**
 * Each attempt uses both TCP and UDP. If a fifth of all packets is lost, all attempts fail with
 * probability 0.36^20.
 */
export const PROBE_ATTEMPTS = 10;
export const PROBE_INTERVAL_MS = 40;
