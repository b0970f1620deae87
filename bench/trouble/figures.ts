/** The figures of all trials. */
import { SECOND_MS } from "../../shared/core/time.js";
import type { Figure } from "../report.js";
import type { Inbox } from "./inbox.js";
import { nameOf, type Trial } from "./trial.js";

const NOTICED = { unit: "s", target: 60 } as const;

export function trialFigures(trials: readonly Trial[], inbox: Inbox): Figure[] {
  const times = trials.map(noticedFigure);
  const notOnce = trials.filter((trial) => trial.received("problem.opened").length !== 1);
  const notClosed = trials.filter(
    (trial) => trial.failure !== undefined || trial.received("problem.closed").length === 0,
  );
  const unexpected = inbox.notifications
    .filter(({ event }) => event === "problem.opened")
    .filter(({ problem }) => !trials.some((trial) => trial.expects(problem)));
  return [
    {
      ...NOTICED,
      name: "noticed_s",
      value: Math.max(...times.map(({ value }) => value)),
      note: `the worst of ${times.length}`,
    },
    ...times,
    countOf(
      "not_notified_once",
      notOnce.map(({ trouble }) => nameOf(trouble)),
    ),
    countOf(
      "not_closed",
      notClosed.map(({ trouble }) => nameOf(trouble)),
    ),
    countOf(
      "other_problems",
      unexpected.map(({ problem }) => problem.Cause),
    ),
  ];
}

function noticedFigure({
  closedMs = Infinity,
  failure,
  noticedMs = Infinity,
  trouble,
}: Trial): Figure {
  return {
    ...NOTICED,
    name: `noticed_s ${nameOf(trouble)}`,
    value: noticedMs / SECOND_MS,
    note:
      failure?.split("\n")[0] ?? `closed ${Math.round(closedMs / SECOND_MS)} s after its remedy`,
  };
}

function countOf(name: string, cases: readonly string[]): Figure {
  return {
    name,
    value: cases.length,
    unit: "count",
    target: 0,
    ...(cases.length > 0 && { note: cases.join("; ") }),
  };
}
