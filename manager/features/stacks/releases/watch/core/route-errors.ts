/** Finds routes with more server errors than before a release. Times are on the wall clock. */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { routeAddress, routesOf } from "../../../../../../shared/model/route.js";
import type { Service } from "../../../../../../shared/model/service.js";
import { stackOf } from "../../../../../../shared/model/stack.js";
import { type Counts, NO_COUNTS, sumOf } from "../../../../../../shared/model/traffic.js";
import {
  errorPercentage,
  isClearlyAbove,
  limitAfter,
  withoutWorstClient,
} from "../../../../../orchestration/canaries/core/verdict.js";
import type { StoreView } from "../../../../../store/core/view.js";
import {
  type CountedPeriod,
  type CountedTraffic,
  countsBetween,
} from "../../../../routes/traffic/core/counted-periods.js";
import { baselineOf } from "./baseline.js";
import { OUTAGE_PERCENT } from "./past-outage.js";
import { isScaledToZero } from "./watched-services.js";

/** Errors must last for this many periods, because a harmless burst of up to 10 s can span three. */
const FAILING_PERIODS_MIN = 4;
/** An outage belongs to a release if it begins this soon after the new tasks are ready. Routers report once a second. */
const OUTAGE_BEGINS_WITHIN_MS = 3 * SECOND_MS;
/** The time is long enough for the leader to notice a lost host, and leaves the undo a few seconds of its 15 s. */
export const OUTAGE_MIN_MS = 7 * SECOND_MS;
/** The route must have worked for this long before the new tasks were created. */
const WORKED_MS = 5 * SECOND_MS;

export interface RouteInput extends CountedTraffic {
  readonly view: StoreView;
  /** The requests of the last minute, in periods of a second. */
  readonly seconds: readonly CountedPeriod[];
}

export interface FailingRoute {
  readonly address: string;
  readonly counts: Counts;
  readonly baseline: Counts;
}

/** When the tasks of a release were created and became ready, and how long an outage must then last. */
export interface ReleaseStart {
  readonly createdAtMs: number;
  readonly readyAtMs: number;
  readonly outageMinMs: number;
}

export function describeFailingRoute({ address, baseline, counts }: FailingRoute): string {
  const shares = `${Math.round(errorPercentage(counts))}%, and ${Math.round(errorPercentage(baseline))}% before the release`;
  return `${counts.errors} of ${counts.requests} requests to ${address} got a server error (${shares})`;
}

/** Lists the routes that have kept failing between the two times. */
export function routesWithLastingErrors(
  input: RouteInput,
  service: Service,
  fromMs: number,
  toMs: number,
): FailingRoute[] {
  const routes: FailingRoute[] = [];
  for (const { address, baseline } of routesWithBaselines(input.view, service)) {
    // Errors that begin late are few in the total, so the last minute is judged too.
    const failing = [fromMs, Math.max(fromMs, toMs - MINUTE_MS)]
      .map((sinceMs) => countsBetween(input, address, sinceMs, toMs))
      .find((periods) => keepsFailing(periods, limitAfter(baseline), FAILING_PERIODS_MIN));
    if (failing !== undefined) routes.push({ address, baseline, counts: sumOf(failing) });
  }
  return routes;
}

/** Whether the latest requests have failed too. An undo cannot help a route that has recovered by itself. */
export function stillFails(input: RouteInput, { address, baseline }: FailingRoute): boolean {
  const latest = countsBySecond(input, address, -Infinity).at(-1) ?? NO_COUNTS;
  return errorPercentage(latest) > limitAfter(baseline);
}

/**
 * Finds a route on which most requests have failed ever since the new tasks became ready. Other causes rarely
 * begin at just that moment, so this verdict need not wait until they can be ruled out.
 */
export function findOutageSinceStart(
  input: RouteInput,
  service: Service,
  { createdAtMs, outageMinMs, readyAtMs }: ReleaseStart,
): FailingRoute | undefined {
  const fromMs = readyAtMs + OUTAGE_BEGINS_WITHIN_MS;
  for (const { address, baseline } of routesWithBaselines(input.view, service)) {
    const between = (sinceMs: number, untilMs?: number): Counts[] =>
      countsBySecond(input, address, sinceMs, untilMs);
    const whole = sumOf(between(readyAtMs));
    const isDown = (counts: Counts): boolean =>
      errorPercentage(withoutWorstClient(counts, whole)) > OUTAGE_PERCENT;
    const hasBegunWithRelease =
      between(readyAtMs, fromMs).some(isDown) &&
      errorPercentage(sumOf(between(createdAtMs - WORKED_MS, createdAtMs))) <= OUTAGE_PERCENT;
    const lasts = isDown(between(readyAtMs + outageMinMs).at(-1) ?? NO_COUNTS);
    const isClear =
      isDown(whole) && isClearlyAbove(withoutWorstClient(whole), limitAfter(baseline));
    if (hasBegunWithRelease && lasts && isClear) return { address, baseline, counts: whole };
  }
  return undefined;
}

/** Whether a route of the service has had clearly more errors than usual, however briefly. */
export function hasErrorsSince(input: RouteInput, service: Service, sinceMs: number): boolean {
  return routesWithBaselines(input.view, service).some(({ address, baseline }) =>
    keepsFailing(countsBySecond(input, address, sinceMs), limitAfter(baseline), 1),
  );
}

/** @param limit a percentage of errors */
export function keepsFailing(
  periods: readonly Counts[],
  limit: number,
  periodsMin: number,
): boolean {
  const whole = sumOf(periods);
  const counted = periods.map((period) => withoutWorstClient(period, whole));
  const failing = counted.filter((period) => errorPercentage(period) > limit);
  return failing.length >= periodsMin && isClearlyAbove(sumOf(counted), limit);
}

function routesWithBaselines(view: StoreView, service: Service): Omit<FailingRoute, "counts">[] {
  if (isScaledToZero(service)) return [];
  const stack = stackOf(service);
  return routesOf(service.frame)
    .map(routeAddress)
    .map((address) => ({ address, baseline: baselineOf(view, stack, address) }));
}

function countsBySecond(
  input: RouteInput,
  address: string,
  fromMs: number,
  toMs?: number,
): Counts[] {
  return countsBetween({ ...input, periods: input.seconds }, address, fromMs, toMs);
}
