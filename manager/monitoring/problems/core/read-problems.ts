/** Reads the stored problems as users see them. */
import type { Problem } from "../../../../shared/docker-api/problem.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import { keyOf } from "./finding.js";

/** Critical problems come first, and silenced problems last. */
export function openProblems(view: StoreView, nowMs: number): Problem[] {
  return storedProblems(view)
    .filter((problem) => problem.ClosedAt === undefined)
    .map((problem) => (isSilencedAt(problem, nowMs) ? problem : withoutSilence(problem)))
    .sort(compareProblems);
}

/** The problem that closed last comes first. */
export function closedProblems(view: StoreView): Problem[] {
  return storedProblems(view)
    .filter((problem) => problem.ClosedAt !== undefined)
    .sort((a, b) => closedAtMs(b) - closedAtMs(a));
}

export function compareProblems(a: Problem, b: Problem): number {
  if ((a.SilencedUntil === undefined) !== (b.SilencedUntil === undefined))
    return a.SilencedUntil === undefined ? -1 : 1;
  if (a.Severity !== b.Severity) return a.Severity === "critical" ? -1 : 1;
  return Date.parse(a.Since) - Date.parse(b.Since);
}

/** The key of the finding from which the problem was opened. */
export function problemKey({ Kind, Subject }: Problem): string {
  return keyOf({ kind: Kind, subject: Subject });
}

/** Infinity while the problem is open. */
export function closedAtMs({ ClosedAt }: Problem): number {
  return ClosedAt === undefined ? Infinity : Date.parse(ClosedAt);
}

export function isSilencedAt({ SilencedUntil }: Problem, nowMs: number): boolean {
  return SilencedUntil !== undefined && Date.parse(SilencedUntil) > nowMs;
}

export function withoutSilence({ SilencedUntil: _ended, ...problem }: Problem): Problem {
  return problem;
}

function storedProblems(view: StoreView): Problem[] {
  return listRecords(view, "problem").map(({ facts }) => facts.problem);
}
