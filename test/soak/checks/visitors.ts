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
import { FAILOVER_MS, STANDBY_MS, SWITCH_MS } from "../limits.js";
import { burstsOf, clockOf, describeBurst, secondsOf } from "../timeline.js";
import type { Check } from "./check.js";
import { outagesOfNotes, timesForTakeover } from "./notes-outages.js";
import { timesOfStaleRouters } from "./task-changes.js";

export const visitors: Check = {
  name: "visitors were refused only while a fault excuses it",
  run: ({ evidence }) => TRAFFIC.flatMap((traffic) => unexcusedOutages(evidence, traffic)),
};

export function excusesFor(evidence: Evidence, traffic: Traffic): Excuse[] {
  const excusing = (extent: Excuse["extent"], spans: readonly Span[]): Excuse[] =>
    spans.map(({ fromMs, untilMs }) => ({ traffic, extent, fromMs, untilMs }));
  const excuses = [
    ...evidence.excuses.filter((excuse) => excuse.traffic === traffic),
    ...excusing("all", timesWithoutMajority(evidence.absences)),
    ...excusing("some", timesOfStaleRouters(evidence.requests[traffic], evidence)),
  ];
  if (traffic !== "notes") return excuses;
  return [
    ...excuses,
    ...excusing("all", outagesOfNotes(evidence)),
    ...excusing("some", evidence.switches),
  ];
}

export function unexcusedOutages(evidence: Evidence, traffic: Traffic): string[] {
  const requests = evidence.requests[traffic];
  const excuses = excusesFor(evidence, traffic);
  const limitOf = (gap: Span): number =>
    traffic === "notes" && evidence.switches.some((work) => overlap(work, gap))
      ? SWITCH_MS
      : FAILOVER_MS;
  const refused = requests.filter(
    (request) =>
      !isAcknowledged(request) && !excuses.some((excuse) => overlap(excuse, spanOf(request))),
  );
  const outages = excuses.filter(({ extent }) => extent === "all");
  const gaps = timesWithoutSuccess(requests)
    .flatMap((gap) => outages.reduce((rest, outage) => without(rest, outage), [gap]))
    .filter((gap) => gap.untilMs - gap.fromMs > limitOf(gap));
  return [
    ...burstsOf(refused).map(
      (burst) => `${traffic} from ${clockOf(burst[0]!.sentAtMs)} failed: ${describeBurst(burst)}`,
    ),
    ...gaps.map(
      (gap) =>
        `no ${traffic} succeeded for ${secondsOf(gap.untilMs - gap.fromMs)} from ${clockOf(gap.fromMs)}, and the limit is ${secondsOf(limitOf(gap))}`,
    ),
    ...(traffic === "notes" ? slowTakeovers(evidence, outages) : []),
  ];
}

/** A router holds requests for some seconds, so a takeover can miss its goal without a late refusal. */
function slowTakeovers(evidence: Evidence, outages: readonly Span[]): string[] {
  const goalsMs = evidence.hostFaults
    .flatMap((fault) => timesForTakeover(fault, evidence))
    .map(({ untilMs }) => untilMs);
  return timesWithoutSuccess(evidence.requests.notes)
    .filter(({ fromMs, untilMs }) => untilMs - fromMs > STANDBY_MS)
    .flatMap((gap) => outages.reduce((rest, outage) => without(rest, outage), [gap]))
    .filter(({ fromMs }) => goalsMs.includes(fromMs))
    .map(
      ({ fromMs, untilMs }) =>
        `the notes were served at ${clockOf(untilMs)}, which is ${secondsOf(untilMs - fromMs)} after the goal of a takeover`,
    );
}

/**
 * The managers and the database each need two of the three hosts. Planned work alone must leave them that.
 * Lost managers alone refuse nobody, but they stop planned work midway.
 */
function timesWithoutMajority(absences: readonly Absence[]): Span[] {
  return absences.flatMap((a, index) =>
    absences
      .slice(index + 1)
      .filter((b) => a.host !== b.host && overlap(a, b))
      .filter((b) => a.cause === "fault" || a.cause !== b.cause)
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
