/** Compares the stored problems with what holds at this moment, so that damping hides nothing from a user who asks. */
import type { Problem, ProblemList } from "../../../../shared/docker-api/problem.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import { findProblems } from "./find-problems.js";
import { keyOf, type ProblemFeature, type RuleInput } from "./finding.js";
import { describeGroup, type FindingGroup, groupFindings } from "./group-findings.js";
import { openByKey } from "./plan-problems.js";
import { compareProblems, openProblems, problemKey } from "./read-problems.js";

const NO_REMEDY = "None is needed, because the cause is gone.";

export function listProblems(input: RuleInput, features: readonly ProblemFeature[]): ProblemList {
  const open = openProblems(input.view, input.nowMs);
  const byKey = openByKey(listRecords(input.view, "problem"));
  const groups = groupFindings(findProblems(input, features), byKey);
  const now = new Date(input.nowMs).toISOString();
  return {
    Open: open.map((problem) => asOfNow(problem, groups.get(problemKey(problem)))),
    Pending: [...groups.values()]
      .filter(({ root }) => !byKey.has(keyOf(root)))
      .map((group) => ({ ID: "", Since: now, ...describeGroup(group) }))
      .sort(compareProblems),
  };
}

/** The stored texts lag behind, and an outdated remedy may name data that is in use again. */
function asOfNow(problem: Problem, group: FindingGroup | undefined): Problem {
  if (group === undefined) return { ...problem, Remedy: NO_REMEDY, Recovering: true };
  const { Cause, Remedy } = describeGroup(group);
  return { ...problem, Cause, Remedy };
}
