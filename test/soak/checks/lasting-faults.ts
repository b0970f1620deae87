/** A lasting fault ends when its problem is open, or when the time for that is over. */
import { type Evidence, overlap } from "../evidence.js";
import { clockOf, secondsOf } from "../timeline.js";
import type { Check } from "./check.js";

export const lastingFaults: Check = {
  name: "every lasting fault was a problem",
  run: ({ evidence }) => unnoticedFaults(evidence),
};

/** Planned work delays problems on purpose, and may cost the cluster its leader. */
export function unnoticedFaults({ absences, lastingFaults: faults }: Evidence): string[] {
  const plannedWork = absences.filter(({ cause }) => cause === "operator");
  return faults
    .filter((fault) => !fault.wasProblem && !plannedWork.some((work) => overlap(work, fault)))
    .map(
      ({ fromMs, problem, title, untilMs }) =>
        `${title} at ${clockOf(fromMs)}, and ${problem} was not open ${secondsOf(untilMs - fromMs)} later`,
    );
}
