/**
 * Measures how long each condition has held, or has been absent. Only the leader's memory has these
 * times, which are on its monotonic clock. A new leader begins every wait again.
 */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { ProblemFacts } from "../../../../shared/records/problem.js";
import { type Finding, keyOf } from "./finding.js";
import type { FindingGroup } from "./group-findings.js";
import { problemKey } from "./read-problems.js";

/** How long a condition must last by default. The restart of a task or a daemon takes less. */
export const DAMPING_MS = 30 * SECOND_MS;
/** When a cause ends, such as by the return of a host, its effects get this time to end too. */
const RECOVERY_MS = 90 * SECOND_MS;

interface Observation {
  readonly firstSeenMs: number;
  readonly lastSeenMs: number;
  /**
   * The share of its waiting time for which the condition has held. It is a share because that time
   * changes: five minutes of a deployment must not use up the 30 s that apply afterwards.
   */
  readonly progress: number;
  /** When the condition was last seen as the effect of another finding. */
  readonly lastExplainedMs: number;
}

export class Damping {
  readonly #observations = new Map<string, Observation>();
  readonly #beganMs: number;
  #nowMs: number;

  /** @param open the problems that earlier leaders have left open */
  constructor(open: readonly ProblemFacts[], nowMs: number) {
    this.#beganMs = nowMs;
    this.#nowMs = nowMs;
    const lasting = { firstSeenMs: nowMs, lastSeenMs: nowMs, progress: 1 };
    for (const { effectKeys, problem } of open) {
      this.#observations.set(problemKey(problem), { ...lasting, lastExplainedMs: -Infinity });
      for (const key of effectKeys)
        this.#observations.set(key, { ...lasting, lastExplainedMs: nowMs });
    }
  }

  /** A condition that comes and goes keeps its progress through a short absence. */
  observe(groups: Iterable<FindingGroup>, openKeys: ReadonlySet<string>, nowMs: number): void {
    for (const { effects, root } of groups) {
      this.#forgetEndedEffect(keyOf(root));
      this.#observations.set(keyOf(root), this.#extended(root, nowMs));
      for (const effect of effects)
        this.#observations.set(keyOf(effect), {
          ...this.#extended(effect, nowMs),
          lastExplainedMs: nowMs,
        });
    }
    this.#nowMs = nowMs;
    for (const key of this.#observations.keys())
      if (!openKeys.has(key) && this.absentForMs(key) >= DAMPING_MS) this.#observations.delete(key);
  }

  hasLasted(finding: Finding): boolean {
    return (this.#observations.get(keyOf(finding))?.progress ?? 0) >= 1;
  }

  /** A new leader first waits for the nodes and the routers to report. */
  mayOpen(finding: Finding): boolean {
    const lastExplainedMs = this.#observations.get(keyOf(finding))?.lastExplainedMs ?? -Infinity;
    const isRecovering = this.#nowMs - lastExplainedMs < RECOVERY_MS;
    return this.hasLasted(finding) && !isRecovering && this.#nowMs - this.#beganMs >= DAMPING_MS;
  }

  ageMs(key: string): number {
    return this.#nowMs - (this.#observations.get(key)?.firstSeenMs ?? this.#nowMs);
  }

  absentForMs(key: string): number {
    return this.#nowMs - (this.#observations.get(key)?.lastSeenMs ?? this.#beganMs);
  }

  /** An effect that has ended, and returns without its cause, is a new condition. */
  #forgetEndedEffect(key: string): void {
    const before = this.#observations.get(key);
    if (before === undefined || before.lastSeenMs === this.#nowMs) return;
    if (before.lastSeenMs - before.lastExplainedMs < RECOVERY_MS) this.#observations.delete(key);
  }

  #extended(finding: Finding, nowMs: number): Observation {
    const { opensAfterMs = DAMPING_MS } = finding;
    const before = this.#observations.get(keyOf(finding));
    const heldMs = before?.lastSeenMs === this.#nowMs ? nowMs - this.#nowMs : 0;
    // A new leader cannot know whether a cause has just ended.
    const mayBeRecovering = finding.outlastsCause === true && this.#nowMs === this.#beganMs;
    return {
      firstSeenMs: before?.firstSeenMs ?? nowMs,
      lastSeenMs: nowMs,
      progress: opensAfterMs === 0 ? 1 : (before?.progress ?? 0) + heldMs / opensAfterMs,
      lastExplainedMs: before?.lastExplainedMs ?? (mayBeRecovering ? nowMs : -Infinity),
    };
  }
}
