/** Completes the answer of a manager of release 0.3.0, which has drills, but no verdicts. */
import type { Finding, JudgedLoss, Loss } from "../../shared/docker-api/drill.js";
import { unchecked, verdictsOf } from "../../shared/model/verdict.js";

/** The loss counts as unchecked, because what such a manager says of survival may be wrong either way. */
export function withVerdicts(loss: Loss): JudgedLoss {
  const { Findings, Stacks, Verdict } = loss;
  if (Findings && Stacks && Verdict) return { ...loss, Findings, Stacks, Verdict };
  const finding: Finding = {
    Subject: "the cluster",
    Stacks: [],
    ...unchecked("not-tried", "this manager has no verdicts yet", "run `skep cluster upgrade`"),
  };
  return { ...loss, ...verdictsOf([finding], []) };
}
