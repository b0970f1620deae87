/** Events of problems: `opened`, `escalated`, `closed`, `silenced`, `unsilenced` and `silence-expired`. */
import type { ProblemFacts } from "../../../../shared/records/problem.js";
import type { RecordChange } from "../../../store/records/core/read-records.js";
import { isSilencedAt } from "../../problems/core/read-problems.js";
import type { ClusterEvent } from "./cluster-event.js";

export function problemEvents({ after, before }: RecordChange): readonly ClusterEvent[] {
  if (after?.kind !== "problem") return [];
  const atMs = after.updatedAtMs;
  const action = actionOf(before?.kind === "problem" ? before.facts : undefined, after.facts, atMs);
  if (action === undefined) return [];
  const { Cause, ID, Kind, Severity, Subject } = after.facts.problem;
  const attributes = { name: Subject.Name, kind: Kind, severity: Severity, message: Cause };
  return [{ type: "problem", action, id: ID, attributes, atMs }];
}

function actionOf(
  before: ProblemFacts | undefined,
  after: ProblemFacts,
  atMs: number,
): string | undefined {
  if (after.problem.ClosedAt !== before?.problem.ClosedAt) return "closed";
  if (before === undefined) return "opened";
  if (after.hasBeenCritical && !before.hasBeenCritical) return "escalated";
  if (after.problem.SilencedUntil === before.problem.SilencedUntil) return undefined;
  if (after.problem.SilencedUntil !== undefined) return "silenced";
  return isSilencedAt(before.problem, atMs) ? "unsilenced" : "silence-expired";
}
