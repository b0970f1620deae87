/** Timeouts after which a node counts as down, from the cluster's spec. */
import { NS_PER_MS } from "../core/time.js";
import type { DispatcherConfig } from "../docker-api/swarm-spec.js";

export interface LivenessLimits {
  /** The limit without any message; at least three heartbeat periods are always allowed. */
  readonly silenceMs: number;
  /** The limit for silence that the size of the cluster requires. The longer of the two applies. */
  readonly ofSizeMs?: number;
  /** The time that witnesses currently need to probe every silent node once. */
  readonly turnMs?: number;
  /** The limit after the daemon ended its session, or before its first one. */
  readonly closedMs: number;
  /** The limit while the node's engine is unavailable. */
  readonly engineMs: number;
}

/** Default silence after which a node is down: six heartbeats of the default period. */
export const SILENCE_LIMIT_MS = 3_000;
/**
 * Default timeout after a host closed its stream: the daemon is restarting or has crashed, but the
 * host responds and its tasks keep running. Also applies to a node that has joined but not
 * connected yet: its daemon is starting.
 */
export const CLOSED_LIMIT_MS = 30_000;
/**
 * Default timeout for an unavailable engine before its tasks are replaced. A restarted engine is
 * back within ten seconds, and with live-restore its containers keep running; after a longer outage
 * they cannot be inspected or stopped.
 */
export const ENGINE_LIMIT_MS = 10_000;

export const DEFAULT_LIVENESS_LIMITS: LivenessLimits = {
  silenceMs: SILENCE_LIMIT_MS,
  closedMs: CLOSED_LIMIT_MS,
  engineMs: ENGINE_LIMIT_MS,
};

export function livenessLimits(config: DispatcherConfig = {}): LivenessLimits {
  const { SilenceLimit, SessionLimit, EngineLimit } = config;
  return {
    silenceMs: SilenceLimit === undefined ? SILENCE_LIMIT_MS : SilenceLimit / NS_PER_MS,
    closedMs: SessionLimit === undefined ? CLOSED_LIMIT_MS : SessionLimit / NS_PER_MS,
    engineMs: EngineLimit === undefined ? ENGINE_LIMIT_MS : EngineLimit / NS_PER_MS,
  };
}
