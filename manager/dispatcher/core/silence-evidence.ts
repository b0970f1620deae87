/** What is known about a node since its last message: whether the fault is the node's or the path's. */
import type { LivenessLimits } from "../../../shared/model/liveness-limits.js";
import type { Verdict } from "./witnesses.js";

/** Three rounds of probes, and enough for an agent to reconnect. */
const VALID_MS = 3_000;
/**
 * In session limits. The failed tasks of a node without a session are not replaced, so even a
 * reachable one is given up in the end.
 */
const REACHABLE_LIMITS = 10;

export class SilenceEvidence {
  #verdict: Verdict | undefined;
  #reachedMs = Number.NEGATIVE_INFINITY;
  #leaderIsolatedMs = Number.NEGATIVE_INFINITY;

  get isUnreachable(): boolean {
    return this.#verdict === "unreachable";
  }

  probed(verdict: Verdict, atMs: number): void {
    this.#verdict = verdict;
    if (verdict === "reachable") this.#reachedMs = atMs;
    if (verdict === "unreachable") this.#reachedMs = Number.NEGATIVE_INFINITY;
  }

  /** All other nodes are silent. That says nothing about a host that the leader's host reaches. */
  leaderIsolated(atMs: number): void {
    this.#leaderIsolatedMs = this.#verdict === "host-only" ? Number.NEGATIVE_INFINITY : atMs;
  }

  /** Why the node stays up although it is silent; undefined if there is no reason. */
  reasonToWait(silenceMs: number, atMs: number, { closedMs }: LivenessLimits): string | undefined {
    if (atMs - this.#reachedMs < VALID_MS && silenceMs < REACHABLE_LIMITS * closedMs)
      return "no heartbeats reach the leader, but the node answers probes";
    if (atMs - this.#leaderIsolatedMs < VALID_MS && silenceMs < closedMs)
      return "the leader reaches no other node";
    return undefined;
  }
}
