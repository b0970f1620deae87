/** The figures of a report, computed from the recordings of its runs. */
import { type Incident, type Recording, REPLICAS, type RequestOutcome } from "./recording.js";

/** Undefined: it does not apply. Durations are in milliseconds, the longest of all incidents. */
type Measure = (run: Recording) => number | undefined;

const FIGURES: readonly (readonly [title: string, unit: "count" | "time", measure: Measure])[] = [
  ["requests", "count", ({ requests }) => requests.length],
  ["failed requests", "count", (run) => failed(run).length],
  [
    "of these, to tasks on intact hosts",
    "count",
    (run) => failed(run).filter((request) => !metFault(run, request)).length,
  ],
  [
    "longest gap in answered requests",
    "time",
    (run) =>
      longestGap(
        run,
        answered(run).map(({ endedAtMs }) => endedAtMs),
      ),
  ],
  ["longest gap in writes", "time", (run) => longestGap(run, run.writesAtMs)],
  ["until all tasks answered elsewhere", "time", (run) => longest(run, allAnsweredMs)],
  ["until all ran there, by the engines", "time", (run) => longest(run, allRanMs)],
  ["host's return: ready, surplus gone", "time", (run) => longest(run, returnedMs)],
  ["duration of the update", "time", updateMs],
  [
    "tasks replaced",
    "count",
    ({ samples }) => new Set(samples.flatMap(({ running }) => running)).size - REPLICAS,
  ],
];

/** A row of headings, then a row for each figure: a column for each system, two with several runs. */
export function figureTable(runs: readonly Recording[]): readonly (readonly string[])[] {
  const columns = [...new Set(runs.map(({ system }) => system))].flatMap((system) => {
    const own = runs.filter((run) => run.system === system);
    if (own.length === 1) return [{ heading: system, own, pick: median }];
    return [
      { heading: `${system}, median`, own, pick: median },
      { heading: `worst of ${own.length}`, own, pick: maximum },
    ];
  });
  const rows = FIGURES.flatMap(([title, unit, measure]) => {
    const values = columns.map(({ own, pick }) => pick(own.flatMap((run) => measure(run) ?? [])));
    return values.every((value) => value === undefined)
      ? []
      : [[title, ...values.map((value) => format(value, unit))]];
  });
  return [["", ...columns.map(({ heading }) => heading)], ...rows];
}

function format(value: number | undefined, unit: "count" | "time"): string {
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

function metFault(
  { incidents }: Recording,
  { endedAtMs, host, sentAtMs }: RequestOutcome,
): boolean {
  return incidents.some(
    (one) => one.host === host && endedAtMs >= one.atMs && sentAtMs <= one.untilMs,
  );
}

/** A gap that lasts until the end of the run counts, too. */
function longestGap(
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

function longest(
  run: Recording,
  measure: (run: Recording, fault: Incident) => number | undefined,
): number | undefined {
  return maximum(
    run.incidents.filter(({ host }) => host !== "").flatMap((fault) => measure(run, fault) ?? []),
  );
}

function allAnsweredMs(run: Recording, { atMs, host, untilMs }: Incident): number | undefined {
  const tasks = new Set<string>();
  const last = answered(run)
    .filter(
      (request) => request.host !== host && request.sentAtMs >= atMs && request.sentAtMs <= untilMs,
    )
    .find(({ taskId }) => tasks.add(taskId).size >= REPLICAS);
  return (last?.endedAtMs ?? Infinity) - atMs;
}

function allRanMs({ samples }: Recording, { atMs, untilMs }: Incident): number | undefined {
  const first = samples.find(
    (one) => one.atMs > atMs && one.atMs < untilMs && one.running.length >= REPLICAS,
  );
  return (first?.atMs ?? Infinity) - atMs;
}

function returnedMs({ samples }: Recording, { host, untilMs }: Incident): number | undefined {
  const first = samples.find(
    ({ atMs, readyHosts, running }) =>
      atMs > untilMs && readyHosts.includes(host) && running.length === REPLICAS,
  );
  return first && first.atMs - untilMs;
}

function updateMs({ incidents }: Recording): number | undefined {
  const update = incidents.find(({ kind }) => kind === "update");
  return update && update.untilMs - update.atMs;
}

function maximum(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : values.reduce((a, b) => Math.max(a, b));
}

function median(values: readonly number[]): number | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  const [lower, upper] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return lower === undefined || upper === undefined ? undefined : (lower + upper) / 2;
}
