/** Compares the stored problems with what holds at this moment, so that damping hides nothing from a user who asks. */
import type { ProblemList } from "../../../shared/docker-api/problem.js";
import type { CertificateInput } from "./certificate-input.js";
import { findProblems } from "./find-problems.js";
import { keyOf, type RuleInput } from "./finding.js";
import { describeGroup, groupFindings } from "./group-findings.js";
import { compareProblems, openProblems, problemKey } from "./read-problems.js";

export function listProblems(input: RuleInput & CertificateInput): ProblemList {
  const open = openProblems(input.view, input.nowMs);
  const openKeys = new Set(open.map(problemKey));
  const groups = groupFindings(findProblems(input), openKeys);
  const now = new Date(input.nowMs).toISOString();
  return {
    Open: open.map((problem) =>
      groups.has(problemKey(problem)) ? problem : { ...problem, Recovering: true },
    ),
    Pending: [...groups.values()]
      .filter(({ root }) => !openKeys.has(keyOf(root)))
      .map((group) => ({ ID: "", Since: now, ...describeGroup(group) }))
      .sort(compareProblems),
  };
}
