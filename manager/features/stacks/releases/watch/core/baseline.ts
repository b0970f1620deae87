/**
 * Decides what is stored about the errors of a stack's present release. The record outlasts elections and
 * quiet nights, and changes only when the counts say something new.
 */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import { hasEndedLongAgo } from "../../../../../../shared/model/release.js";
import { routeAddress, routesOf } from "../../../../../../shared/model/route.js";
import { STACK_LABEL } from "../../../../../../shared/model/stack.js";
import { type Counts, NO_COUNTS, sumOf } from "../../../../../../shared/model/traffic.js";
import type { BaselineFacts } from "../../../../../../shared/records/watch.js";
import { runningRetry, runningWatch } from "../../../../../leader/operations/core/read-watches.js";
import {
  errorInterval,
  errorPercentage,
  isClearlyAbove,
  REQUESTS_MIN,
} from "../../../../../orchestration/canaries/core/verdict.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord, listRecords } from "../../../../../store/records/core/read-records.js";
import { releasesOf } from "../../../../../store/records/core/read-releases.js";
import {
  type CountedTraffic,
  countsBetween,
} from "../../../../routes/traffic/core/counted-periods.js";
import { periodsOfPastOutage } from "./past-outage.js";
import { hasFailedVersion } from "./watched-services.js";

/** The latest errors are also counted by themselves, because errors that began just before a deployment are few in the total. */
const LATEST_MS = 15 * SECOND_MS;
/** A route with a lower percentage of errors is not stored, because that is well within the verdict's margin. */
const STORED_FROM_PERCENT = 0.5;

type StoredRoute = BaselineFacts["routes"][number];

export function baselineOf(view: StoreView, stack: string, address: string): Counts {
  return storedRoutes(view, stack).find((route) => route.address === address) ?? NO_COUNTS;
}

export function storedRoutes(view: StoreView, stack: string): BaselineFacts["routes"] {
  return findRecord(view, "release-baseline", stack)?.facts.routes ?? [];
}

/** The stacks that have a baseline, or whose routes had errors lately. */
export function stacksWithErrors(view: StoreView, { nowMs, periods }: CountedTraffic): Set<string> {
  const stacks = new Set(listRecords(view, "release-baseline").map(({ key }) => key));
  const failing = new Set<string>();
  for (const { routes } of periods.filter(({ fromMs }) => nowMs - fromMs <= LATEST_MS))
    for (const [address, { errors }] of routes) if (errors > 0) failing.add(address);
  if (failing.size === 0) return stacks;
  for (const { frame } of view.services()) {
    const stack = frame.Labels?.[STACK_LABEL];
    if (stack !== undefined && routesOf(frame).some((route) => failing.has(routeAddress(route))))
      stacks.add(stack);
  }
  return stacks;
}

export function planBaseline(
  view: StoreView,
  stack: string,
  traffic: CountedTraffic,
): BaselineFacts["routes"] {
  const endedAt = releasesOf(view, stack).at(-1)?.EndedAt;
  const fromMs = endedAt === undefined ? 0 : Date.parse(endedAt);
  if (isBeingCompared(view, stack, traffic.atMs))
    return storedRoutes(view, stack)
      .filter((stored) => !isRefuted(stored, presentCounts(traffic, stored.address, fromMs)))
      .map((stored) => withoutOutage(stored, traffic, fromMs));
  return servicesOf(view, stack)
    .flatMap(({ frame }) => routesOf(frame).map(routeAddress))
    .map((address) => {
      const stored = baselineOf(view, stack, address);
      const counted = presentCounts(traffic, address, fromMs);
      const { errors, requests } = supersedes(counted, stored) ? counted : stored;
      return { address, requests, errors };
    })
    .filter((route) => errorPercentage(route) >= STORED_FROM_PERCENT);
}

/** Whether a release is being compared with the baseline. The baseline then stays, or the release's errors would become their own baseline. */
function isBeingCompared(view: StoreView, stack: string, atMs: number): boolean {
  if (findRecord(view, "deployment", stack) !== undefined) return true;
  if (runningRetry(view, stack) !== undefined) return true;
  // A repeated pipeline would otherwise pass a failed version that has stayed.
  const newest = releasesOf(view, stack).at(-1);
  if (newest !== undefined && hasFailedVersion(newest) && !hasEndedLongAgo(newest, atMs))
    return true;
  const watched = runningWatch(view, stack)?.watch?.services ?? [];
  return watched.some(({ former }) => former !== undefined);
}

/**
 * Whether a baseline of a few requests is refuted by more requests without errors. Such a baseline is so
 * imprecise that it excuses nearly any share of errors, and each further deployment would keep it.
 */
function isRefuted(stored: Counts, counted: Counts): boolean {
  return (
    stored.requests < REQUESTS_MIN &&
    counted.requests >= 2 * stored.requests &&
    errorPercentage(counted) < STORED_FROM_PERCENT
  );
}

/** An outage may end only after the deployment has begun. The baseline can then fall, but it never rises. */
function withoutOutage(stored: StoredRoute, traffic: CountedTraffic, fromMs: number): StoredRoute {
  const { address } = stored;
  if (periodsOfPastOutage(countsBetween(traffic, address, fromMs)).length === 0) return stored;
  const { errors, requests } = presentCounts(traffic, address, fromMs);
  const isLower = errorInterval({ errors, requests }).upper < errorPercentage(stored);
  return isLower ? { address, requests, errors } : stored;
}

function presentCounts(traffic: CountedTraffic, address: string, fromMs: number): Counts {
  const outage = periodsOfPastOutage(countsBetween(traffic, address, fromMs));
  // `includes` finds a period because `countsBetween` returns the traffic's own objects, and no copies.
  const since = (sinceMs: number): Counts =>
    sumOf(countsBetween(traffic, address, sinceMs).filter((period) => !outage.includes(period)));
  const whole = since(fromMs);
  const latest = since(Math.max(fromMs, traffic.atMs - LATEST_MS));
  return isClearlyAbove(latest, errorPercentage(whole)) ? latest : whole;
}

/** Counts replace the stored ones if they are much more precise, or contradict them. */
function supersedes(counted: Counts, stored: Counts): boolean {
  if (counted.requests === 0) return false;
  if (counted.requests >= 2 * stored.requests) return true;
  const { lower, upper } = errorInterval(counted);
  return errorPercentage(stored) < Math.floor(lower) || errorPercentage(stored) > Math.ceil(upper);
}
