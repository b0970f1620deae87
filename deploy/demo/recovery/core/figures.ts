/** The figures of a demonstration, computed from the recordings of its runs. */
import {
  answered,
  failed,
  type Figure,
  longest,
  longestGap,
  requestGapMs,
} from "../../../../cli/report/core/figure-table.js";
import type { Incident, Recording, RequestOutcome } from "../../../../cli/report/core/recording.js";

export const REPLICAS = 6;

export const FIGURES: readonly Figure[] = [
  ["requests", "count", ({ requests }) => requests.length],
  ["failed requests", "count", (run) => failed(run).length],
  [
    "of these, to tasks on intact hosts",
    "count",
    (run) => failed(run).filter((request) => !metFault(run, request)).length,
  ],
  ["longest gap in answered requests", "time", requestGapMs],
  ["longest gap in writes", "time", (run) => longestGap(run, run.calls.atMs)],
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

function metFault(
  { incidents }: Recording,
  { endedAtMs, host, sentAtMs }: RequestOutcome,
): boolean {
  return incidents.some(
    (incident) =>
      incident.host === host && endedAtMs >= incident.atMs && sentAtMs <= incident.untilMs,
  );
}

function allAnsweredMs(run: Recording, { atMs, host, untilMs }: Incident): number | undefined {
  const tasks = new Set<string>();
  const last = answered(run)
    .filter(
      (request) => request.host !== host && request.sentAtMs >= atMs && request.sentAtMs <= untilMs,
    )
    .find(({ target }) => tasks.add(target).size >= REPLICAS);
  return (last?.endedAtMs ?? Infinity) - atMs;
}

function allRanMs({ samples }: Recording, { atMs, untilMs }: Incident): number | undefined {
  const first = samples.find(
    (sample) => sample.atMs > atMs && sample.atMs < untilMs && sample.running.length >= REPLICAS,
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
