/** Finds an outage that is over. In a baseline, its errors would excuse a bad release. */
import { type Counts, sumOf } from "../../../../../../shared/model/traffic.js";
import {
  errorPercentage,
  isClearlyAbove,
  REQUESTS_MIN,
} from "../../../../../orchestration/canaries/core/verdict.js";

/** An outage is a time in which more than this percentage of the requests fails. */
export const OUTAGE_PERCENT = 50;

/** The indexes of a first period, and of the period after the last one. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/**
 * Outages that keep returning are usual for the route, and would undo a good release if they were left out.
 * @returns no periods unless there is exactly one outage, and enough requests have followed it
 */
export function periodsOfPastOutage(all: readonly Counts[]): Counts[] {
  const periods = all.filter(({ requests }) => requests > 0);
  const [outage, ...others] = failingRanges(periods).filter(({ from, to }) =>
    isClearlyAbove(sumOf(periods.slice(from, to)), OUTAGE_PERCENT),
  );
  if (outage === undefined || others.length > 0) return [];
  // The period on either side may have a part of the outage.
  const [from, to] = [Math.max(0, outage.from - 1), outage.to + 1];
  return sumOf(periods.slice(to)).requests >= REQUESTS_MIN ? periods.slice(from, to) : [];
}

/** Lists the ranges in which most requests of each period have failed. */
function failingRanges(periods: readonly Counts[]): Range[] {
  const ranges: Range[] = [];
  for (const [index, period] of periods.entries()) {
    if (errorPercentage(period) <= OUTAGE_PERCENT) continue;
    const continued = ranges.at(-1)?.to === index ? ranges.pop() : undefined;
    ranges.push({ from: continued?.from ?? index, to: index + 1 });
  }
  return ranges;
}
