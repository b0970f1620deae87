/** Compares the stored problems with the conditions, which it observes across all elections. */
import { type Finding, keyOf } from "../../../manager/monitoring/problems/core/finding.js";
import {
  openProblems,
  problemKey,
} from "../../../manager/monitoring/problems/core/read-problems.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { recordChange } from "../../../manager/store/records/core/read-records.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Problem } from "../../../shared/docker-api/problem.js";
import { presentFindings } from "../cluster/sim-problems.js";
import type { Check, CheckContext } from "./check-context.js";

/** A leader has seen what has held for this time, also if its write was slow. */
const SEEN_MS = 20 * SECOND_MS;

export class ProblemCheck implements Check {
  readonly #context: CheckContext;
  /** The conditions that hold now, by their keys. */
  #conditions = new Map<string, Condition>();
  #nextMs = 0;

  constructor(context: CheckContext) {
    this.#context = context;
  }

  tick(): void {
    const { cluster, nowMs } = this.#context;
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + SECOND_MS;
    this.#conditions = new Map(
      presentFindings(cluster).map((finding) => [keyOf(finding), this.#extended(finding)]),
    );
  }

  committed(events: readonly StoreEvent[]): void {
    for (const event of events) {
      const { after, before } = recordChange(event) ?? {};
      if (after?.kind !== "problem") continue;
      const { problem } = after.facts;
      if (before === undefined) this.#checkOpening(problem);
      else if (problem.ClosedAt !== undefined) this.#checkClosing(problem);
    }
  }

  deviations(): string[] {
    return this.#openKeys()
      .filter((key) => !this.#conditions.has(key))
      .map((key) => `the problem ${key} is open without its condition`);
  }

  #extended(finding: Finding): Condition {
    const { nowMs } = this.#context;
    const before = this.#conditions.get(keyOf(finding));
    const causes = (finding.causedBy ?? []).filter((key) => this.#conditions.has(key));
    return {
      sinceMs: before?.sinceMs ?? nowMs,
      causes: new Map(causes.map((key) => [key, before?.causes.get(key) ?? nowMs])),
    };
  }

  #checkOpening(problem: Problem): void {
    const context = this.#context;
    const key = problemKey(problem);
    const openKeys = this.#openKeys();
    context.log(`problem ${key} opens: ${problem.Cause}`);
    if (openKeys.indexOf(key) !== openKeys.lastIndexOf(key))
      context.reportViolation("no problem is open twice", key);
    for (const [cause, sinceMs] of this.#conditions.get(key)?.causes ?? [])
      if (openKeys.includes(cause) && context.nowMs - sinceMs > SEEN_MS)
        context.reportViolation("one cause is one problem", `${key} follows from ${cause}`);
  }

  /** A problem that closes too early opens again, and is reported twice. */
  #checkClosing(problem: Problem): void {
    const context = this.#context;
    const { cluster, nowMs } = context;
    const key = problemKey(problem);
    context.log(`problem ${key} closes`);
    const decidedMs = nowMs - (cluster.clock.wallMs() - Date.parse(problem.ClosedAt ?? ""));
    if (decidedMs - (this.#conditions.get(key)?.sinceMs ?? nowMs) > SEEN_MS)
      context.reportViolation("a problem stays open while its condition holds", key);
    // A new leader cannot know for how long a condition has been absent.
    const ledForMs = decidedMs - cluster.leaderSinceMs;
    if (ledForMs >= 0 && ledForMs < SEEN_MS)
      context.reportViolation("an election closes no problem", key);
  }

  #openKeys(): string[] {
    const { cluster, view } = this.#context;
    return openProblems(view, cluster.clock.wallMs()).map(problemKey);
  }
}

interface Condition {
  readonly sinceMs: number;
  /** Since when each other condition has explained it. */
  readonly causes: ReadonlyMap<string, number>;
}
