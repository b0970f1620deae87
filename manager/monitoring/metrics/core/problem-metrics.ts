/** The open problems, as a metric. Only the leader reports it. */
import { gauge, type Metric } from "../../../../shared/metrics/core/metric.js";
import type { StoreView } from "../../../store/core/view.js";
import { openProblems } from "../../problems/core/read-problems.js";

/** @param view undefined unless this manager leads: the metric then has no samples */
export function problemMetric(view: StoreView | undefined, nowMs: number): Metric {
  const problems = view === undefined ? [] : openProblems(view, nowMs);
  return gauge(
    "skep_problem_open",
    "1 for each open problem, by kind, subject, severity, and whether it is silenced.",
    problems.map(({ Kind, Severity, SilencedUntil, Subject }) => ({
      value: 1,
      labels: {
        kind: Kind,
        subject: Subject.Name,
        severity: Severity,
        silenced: String(SilencedUntil !== undefined),
      },
    })),
  );
}
