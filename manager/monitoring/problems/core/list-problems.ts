/** Compares the stored problems with what holds at this moment, so that damping hides nothing from a user who asks. */
import type { ProblemList } from "../../../../shared/docker-api/problem.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import { findProblems } from "./find-problems.js";
import { keyOf, type ProblemFeature, type RuleInput } from "./finding.js";
import { describeGroup, groupFindings } from "./group-findings.js";
import { openByKey } from "./plan-problems.js";
import { compareProblems, openProblems, problemKey } from "./read-problems.js";

export function listProblems(input: RuleInput, features: readonly ProblemFeature[]): ProblemList {
  const open = openProblems(input.view, input.nowMs);
  const byKey = openByKey(listRecords(input.view, "problem"));
  const groups = groupFindings(findProblems(input, features), byKey);
  const now = new Date(input.nowMs).toISOString();
  return {
    Open: open.map((problem) =>
      groups.has(problemKey(problem)) ? problem : { ...problem, Recovering: true },
    ),
    Pending: [...groups.values()]
      .filter(({ root }) => !byKey.has(keyOf(root)))
      .map((group) => ({ ID: "", Since: now, ...describeGroup(group) }))
      .sort(compareProblems),
  };
}
