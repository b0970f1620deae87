/** Computes the figures of a report from the recordings of its runs. */
import type { Incident, Recording, RequestOutcome } from "./recording.js";

/**
 * Computes a figure, or returns undefined if it does not apply. A duration is in milliseconds, and
 * is the longest of all incidents.
 */
type Measure = (run: Recording) => number | undefined;

export type Figure = readonly [title: string, unit: "count" | "time", measure: Measure];

/** The first row of a table has the headings. */
export type Table = readonly (readonly string[])[];

/** A row of headings, then a row for each figure: a column for each system, two with several runs. */
export function figureTable(figures: readonly Figure[], runs: readonly Recording[]): Table {
  const columns = [...new Set(runs.map(({ system }) => system))].flatMap((system) => {
    const own = runs.filter((run) => run.system === system);
    if (own.length === 1) return [{ heading: system, own, pick: median }];
    return [
      { heading: `${system}, median`, own, pick: median },
      { heading: `worst of ${own.length}`, own, pick: maximum },
    ];
  });
  const rows: string[][] = [];
  for (const [title, unit, measure] of figures) {
    const values = columns.map(({ own, pick }) =>
      pick(own.map(measure).filter((value) => value !== undefined)),
    );
    if (values.some((value) => value !== undefined))
      rows.push([title, ...values.map((value) => formatFigure(value, unit))]);
  }
  return [["", ...columns.map(({ heading }) => heading)], ...rows];
}

export function formatFigure(value: number | undefined, unit: "count" | "time"): string {
  if (value === undefined) return "–";
  if (value === Infinity) return "not before the repair";
  return unit === "time" ? `${(value / 1000).toFixed(2)} s` : String(value);
}

export function answered({ requests }: Recording): readonly RequestOutcome[] {
  return requests.filter(({ isAnswered }) => isAnswered);
}

export function failed({ requests }: Recording): readonly RequestOutcome[] {
  return requests.filter(({ isAnswered }) => !isAnswered);
}

export function requestGapMs(run: Recording): number | undefined {
  return longestGap(
    run,
    answered(run).map(({ endedAtMs }) => endedAtMs),
  );
}

/** A gap that lasts until the end of the run counts, too. */
export function longestGap(
  { fromMs, untilMs }: Recording,
  timesMs: readonly number[],
): number | undefined {
  const times = [
    fromMs,
    ...timesMs.filter((atMs) => atMs > fromMs && atMs < untilMs),
    untilMs,
  ].sort((a, b) => a - b);
  return maximum(times.map((atMs, index) => atMs - (times[index - 1] ?? atMs)));
}

export function longest(
  run: Recording,
  measure: (run: Recording, fault: Incident) => number | undefined,
): number | undefined {
  return maximum(
    run.incidents
      .filter(({ host }) => host !== "")
      .map((fault) => measure(run, fault))
      .filter((found) => found !== undefined),
  );
}

function maximum(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : values.reduce((a, b) => Math.max(a, b));
}

function median(values: readonly number[]): number | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  const lower = sorted[Math.floor((sorted.length - 1) / 2)];
  const upper = sorted[Math.floor(sorted.length / 2)];
  return lower === undefined || upper === undefined ? undefined : (lower + upper) / 2;
}
