/** Finds refused requests, and times without any success, that no fault and no planned work excuses. */
import { isAcknowledged, type Order } from "../../../deploy/demo/shop/orders.js";
import {
  type Absence,
  type Evidence,
  type Excuse,
  overlap,
  type Span,
  spanOf,
  TRAFFIC,
  type Traffic,
  without,
} from "../evidence.js";
import { FAILOVER_MS } from "../limits.js";
import { burstsOf, clockOf, describeBurst, secondsOf } from "../timeline.js";
import type { Check } from "./check.js";

export const visitors: Check = {
  name: "visitors were refused only while a fault excuses it",
  run: ({ evidence }) => TRAFFIC.flatMap((traffic) => unexcusedOutages(evidence, traffic)),
};

export function unexcusedOutages(evidence: Evidence, traffic: Traffic): string[] {
  const requests = evidence.requests[traffic];
  const excuses: Pick<Excuse, "extent" | "fromMs" | "untilMs">[] = [
    ...evidence.excuses.filter((excuse) => excuse.traffic === traffic),
    ...timesWithoutMajority(evidence.absences).map((span) => ({ ...span, extent: "all" as const })),
  ];
  const refused = requests.filter(
    (request) =>
      !isAcknowledged(request) && !excuses.some((excuse) => overlap(excuse, spanOf(request))),
  );
  const outages = excuses.filter(({ extent }) => extent === "all");
  const gaps = timesWithoutSuccess(requests)
    .flatMap((gap) => outages.reduce((rest, outage) => without(rest, outage), [gap]))
    .filter(({ fromMs, untilMs }) => untilMs - fromMs > FAILOVER_MS);
  return [
    ...burstsOf(refused).map(
      (burst) => `${traffic} from ${clockOf(burst[0]!.sentAtMs)} failed: ${describeBurst(burst)}`,
    ),
    ...gaps.map(
      ({ fromMs, untilMs }) =>
        `no ${traffic} succeeded for ${secondsOf(untilMs - fromMs)} from ${clockOf(fromMs)}, and the limit is ${secondsOf(FAILOVER_MS)}`,
    ),
  ];
}

/** The managers and the database each need two of the three hosts. Planned work alone must leave them that. */
function timesWithoutMajority(absences: readonly Absence[]): Span[] {
  return absences.flatMap((a, index) =>
    absences
      .slice(index + 1)
      .filter((b) => a.host !== b.host && overlap(a, b))
      .filter((b) => a.cause === "fault" || b.cause === "fault")
      .map((b) => ({
        fromMs: Math.max(a.fromMs, b.fromMs),
        untilMs: Math.min(a.untilMs, b.untilMs) + FAILOVER_MS,
      })),
  );
}

function timesWithoutSuccess(requests: readonly Order[]): Span[] {
  const sent = requests.map(({ sentAtMs }) => sentAtMs).toSorted((a, b) => a - b);
  const succeeded = requests.filter(isAcknowledged).map(({ endedAtMs }) => endedAtMs);
  const times = [...sent.slice(0, 1), ...succeeded, ...sent.slice(-1)].toSorted((a, b) => a - b);
  return times.slice(1).map((untilMs, index) => ({ fromMs: times[index]!, untilMs }));
}
