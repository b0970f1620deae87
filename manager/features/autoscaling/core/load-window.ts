/**
 * The recent measurements of one service, and what they show. The leader keeps them in memory, so a new
 * leader starts without any. The load is counted in tasks: the number that it keeps at their target.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { LoadReading } from "../../../../shared/docker-api/autoscaling-status.js";
import { neededTasks } from "../../../../shared/features/autoscaling/core/load-text.js";
import type { AutoscaleSettings } from "../../../../shared/features/autoscaling/core/settings.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Measurement } from "./measurement.js";

export type Sample = Extract<Measurement, { kind: "measured" }>;

export interface Load {
  readonly tasks: number;
  readonly readings: readonly LoadReading[];
}

export interface LoadWindow {
  /** The present number of replicas. An increase, or a user's change, begins a new window. */
  readonly replicas: number;
  /** Since when the load is known without a long gap (monotonic clock). */
  readonly sinceMs: number;
  /** When the nodes were last asked with success. */
  readonly lastMs: number;
  /** The measurements of the last seconds, oldest first. */
  readonly samples: readonly Sample[];
  /** The loads of the time `downAfter` that no later one has reached. The first is the highest. */
  readonly peaks: readonly (Load & { readonly atMs: number })[];
}

/** A single spike adds no replicas: the load must be high in so many measurements in a row. */
export const SAMPLES_IN_A_ROW = 3;
/** The mean over this time evens out the noise of single measurements. */
const MEAN_MS = 15 * SECOND_MS;
/** A busy host may miss some measurements. A longer gap could hide a peak. */
const GAP_MS_MAX = 30 * SECOND_MS;
/** A backlog that is gone within this time needs no further tasks. */
const BACKLOG_MS = MINUTE_MS;
const FULL_CPU_SHARE = 0.9;

/** The nodes measure CPU time and requests at little cost. A command starts a process. */
export function measuringPeriodMs({ cmd, interval }: AutoscaleSettings): number {
  return cmd === undefined ? SECOND_MS : interval;
}

export function addSample(
  window: LoadWindow | undefined,
  sample: Sample,
  replicas: number,
  settings: AutoscaleSettings,
): LoadWindow {
  const atMs = sample.askedMs;
  const gapMs = atMs - (window?.lastMs ?? -Infinity) - measuringPeriodMs(settings);
  const continues = window?.replicas === replicas && gapMs <= GAP_MS_MAX;
  const former = continues ? window : { sinceMs: atMs, samples: [], peaks: [] };
  const all = [...former.samples, sample];
  const samples = all.filter(
    ({ askedMs }, at) => atMs - askedMs < MEAN_MS || at >= all.length - SAMPLES_IN_A_ROW,
  );
  const mean = meanLoad(samples);
  // A burst that is enough for an increase must also prevent the decrease, or it would cause both in turn.
  const sustained = sustainedLoad({ samples }) ?? mean;
  const load = sustained.tasks > mean.tasks ? sustained : mean;
  const higher = former.peaks.filter(
    (peak) => peak.tasks > load.tasks && atMs - peak.atMs <= settings.downAfter,
  );
  const peaks = [...higher, { ...load, atMs }];
  return { replicas, sinceMs: former.sinceMs, lastMs: atMs, samples, peaks };
}

export function meanLoad(samples: readonly Sample[]): Load {
  const readings = (samples.at(-1)?.readings ?? []).map((latest) => {
    const totals = samples
      .map((sample) => sample.readings.find(({ Kind }) => Kind === latest.Kind)?.Total)
      .filter((total) => total !== undefined);
    return { ...latest, Total: mean(totals) };
  });
  return { tasks: neededTasks(readings), readings };
}

/** The lowest load of the last measurements in a row; undefined while there are too few. */
export function sustainedLoad({ samples }: Pick<LoadWindow, "samples">): Load | undefined {
  if (samples.length < SAMPLES_IN_A_ROW) return undefined;
  const loads = samples.slice(-SAMPLES_IN_A_ROW).map((sample) => meanLoad([sample]));
  return loads.reduce((lowest, load) => (load.tasks < lowest.tasks ? load : lowest));
}

/** Whether the load falls steadily, and so fast that the replicas will soon be enough. */
export function isBacklogShrinking({ replicas, samples }: LoadWindow): boolean {
  const [first, second, last] = samples.slice(-SAMPLES_IN_A_ROW).map(({ askedMs, readings }) => ({
    askedMs,
    tasks: neededTasks(readings),
  }));
  if (first === undefined || second === undefined || last === undefined) return false;
  if (second.tasks >= first.tasks || last.tasks >= second.tasks) return false;
  const fallPerMs = (first.tasks - last.tasks) / (last.askedMs - first.askedMs);
  return last.tasks - fallPerMs * BACKLOG_MS <= replicas;
}

/** The hosts that have had hardly any CPU time to spare in the last measurements. */
export function fullHosts({ samples }: LoadWindow): NodeId[] {
  const recent = samples.slice(-SAMPLES_IN_A_ROW);
  const sharesOf = (nodeId: NodeId): number[] =>
    recent.map(({ busy }) => busy.get(nodeId)).filter((share) => share !== undefined);
  const nodeIds = [...(recent.at(-1)?.busy.keys() ?? [])];
  return nodeIds.filter((nodeId) => mean(sharesOf(nodeId)) >= FULL_CPU_SHARE).sort();
}

function mean(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0) / values.length;
}
