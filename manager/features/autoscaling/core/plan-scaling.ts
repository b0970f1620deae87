/**
 * Decides the number of replicas of an autoscaled service, once after each measurement. The rules and their
 * reasons are in `docs/design/autoscaling.md`.
 */
import { formatDuration } from "../../../../shared/core/format-duration.js";
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import {
  describeReading,
  neededTasks,
} from "../../../../shared/features/autoscaling/core/load-text.js";
import type { AutoscaleSettings } from "../../../../shared/features/autoscaling/core/settings.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { replicaCount, type ScalingLimit } from "../../../../shared/model/scaling.js";
import { isUpdatePaused, type Service } from "../../../../shared/model/service.js";
import { isUpdateInProgress } from "../../../orchestration/orchestrator/core/updater/update-settings.js";
import type { Room } from "./find-room.js";
import {
  addSample,
  fullHosts,
  isBacklogShrinking,
  type Load,
  type LoadWindow,
  meanLoad,
  sustainedLoad,
} from "./load-window.js";
import type { Measurement } from "./measurement.js";

/** What the leader remembers of a service between two plans. Times are those of the monotonic clock. */
export interface ScalingMemory {
  readonly window?: LoadWindow | undefined;
  /** Since when some replica is not ready. */
  readonly incompleteSinceMs?: number | undefined;
  /** When replicas were last removed. */
  readonly decreasedMs?: number;
  /** The last search for room that found none. */
  readonly noRoom?: { readonly atMs: number; readonly limit: ScalingLimit } | undefined;
}

export interface ScalingInput {
  readonly service: Service;
  readonly settings: AutoscaleSettings;
  /** The number of replicas that are ready. */
  readonly ready: number;
  readonly measurement: Measurement;
  readonly memory: ScalingMemory;
  readonly nowMs: number;
  readonly findRoom: (wanted: number, fullHosts: readonly NodeId[]) => Room;
}

export interface ScalingDecision {
  readonly replicas: number;
  /** Why the number changes or stays, as a phrase that can follow a colon. */
  readonly reason: string;
  /** Set if the service cannot follow its load at this moment. */
  readonly limit?: ScalingLimit | undefined;
}

export interface ScalingPlan extends ScalingDecision {
  readonly memory: ScalingMemory;
  /** Set for an increase: the hosts that the new replicas should avoid. */
  readonly fullHosts?: readonly NodeId[];
}

/** A load up to this multiple of the target adds no replicas. Kubernetes has the same tolerance. */
const TOLERATED_LOAD = 1.1;
/** From this multiple of the target on, replicas are added without waiting for the mean to follow. */
const SURGE_LOAD = 1.5;
/** A backlog overstates the load, so one step multiplies the replicas by no more than this. */
const GROWTH_MAX = 10;
/** A measurement that took longer says nothing about the present. It covers the time of a command. */
const STALE_AFTER_MS = 10 * SECOND_MS;
/** After this time, a few replicas that do not become ready no longer keep the others from growing. */
const START_WAIT_MS = 2 * MINUTE_MS;
const FEW_REPLICAS_SHARE = 1 / 3;
/** A peak leaves the window gradually, which would otherwise remove one replica after the other. */
const DECREASE_PAUSE_MS = MINUTE_MS;
/** A search for room reads all tasks of the cluster. */
const ROOM_SEARCH_PAUSE_MS = 5 * SECOND_MS;

export function planScaling(input: ScalingInput): ScalingPlan {
  const { measurement, nowMs, ready, service, settings } = input;
  const replicas = replicaCount(service.frame);
  if (replicas === 0) return { replicas, reason: "the service is stopped", memory: {} };
  const memory = followReadiness(input, replicas);
  if (ready === 0) return { replicas, reason: "no task is ready", memory };
  if (measurement.kind === "missing") return unmeasured(replicas, measurement.reason, memory);
  if (nowMs - measurement.askedMs > STALE_AFTER_MS)
    return unmeasured(replicas, "the measurements arrive too late", memory);

  const window = addSample(memory.window, measurement, replicas, settings);
  const excess = excessLoad(window);
  const measured = { ...input, memory: { ...memory, window } };
  const { update } = service;
  // New tasks would get the revision that has failed, unless it has only canaries.
  if (isUpdatePaused(update) && (excess === undefined || update?.canaryFrom === undefined))
    return {
      replicas,
      reason: "the number stays while the update is paused",
      memory: measured.memory,
    };
  if (excess === undefined) return planDecrease(measured, window);
  return planIncrease(measured, window, excess);
}

/** Once the last missing task is ready, the load that the others have had without it is outdated. */
function followReadiness({ memory, nowMs, ready }: ScalingInput, replicas: number): ScalingMemory {
  const { incompleteSinceMs, window } = memory;
  if (ready < replicas) return { ...memory, incompleteSinceMs: incompleteSinceMs ?? nowMs };
  if (incompleteSinceMs === undefined) return memory;
  return { ...memory, incompleteSinceMs: undefined, window: window && { ...window, samples: [] } };
}

function unmeasured(replicas: number, detail: string, memory: ScalingMemory): ScalingPlan {
  const limit = { cause: "measurement", detail } as const;
  return { replicas, reason: `the load is unknown, because ${detail}`, limit, memory };
}

/** @returns the load if it is too high for the replicas */
function excessLoad(window: LoadWindow): Load | undefined {
  const sustained = sustainedLoad(window);
  if (sustained === undefined) return undefined;
  if (sustained.tasks >= SURGE_LOAD * window.replicas) return sustained;
  const mean = meanLoad(window.samples);
  const lower = mean.tasks < sustained.tasks ? mean : sustained;
  return lower.tasks > TOLERATED_LOAD * window.replicas ? lower : undefined;
}

function planIncrease(input: ScalingInput, window: LoadWindow, load: Load): ScalingPlan {
  const { memory, nowMs, ready, settings } = input;
  const { replicas } = window;
  const keep = (reason: string, limit?: ScalingLimit): ScalingPlan => ({
    replicas,
    reason,
    limit,
    memory,
  });
  if (waitsForTasks(input, replicas))
    return keep(`only ${ready} of ${replicas} replicas are ready, so no more are added yet`);
  if (replicas >= settings.max) {
    const detail = `it has its maximum of ${settings.max}`;
    return keep(`the load needs more replicas, but ${detail}`, { cause: "maximum", detail });
  }
  if (isBacklogShrinking(window)) return keep("the load is above its target, but falls quickly");

  const wanted = Math.min(Math.ceil(load.tasks), GROWTH_MAX * replicas, settings.max);
  const isPaused = memory.noRoom && nowMs - memory.noRoom.atMs < ROOM_SEARCH_PAUSE_MS;
  const room = isPaused
    ? { replicas, limit: memory.noRoom.limit }
    : input.findRoom(wanted, fullHosts(window));
  const { limit } = room;
  if (limit !== undefined && room.replicas === replicas) {
    const noRoom = isPaused ? memory.noRoom : { atMs: nowMs, limit };
    const kept = keep(`the load needs more replicas, but none can run: ${limit.detail}`, limit);
    return { ...kept, memory: { ...memory, noRoom } };
  }
  const shortage = limit === undefined ? "" : `; no more can run: ${limit.detail}`;
  const reason = `the load was ${describeLoad(load, ready)}${shortage}`;
  return { replicas: room.replicas, reason, limit, memory: {}, fullHosts: fullHosts(window) };
}

/** The tasks that are missing would take a part of the load, so the others' load is no reason for more. */
function waitsForTasks({ memory, nowMs, ready }: ScalingInput, replicas: number): boolean {
  if (memory.incompleteSinceMs === undefined) return false;
  const areFewMissing = replicas - ready < FEW_REPLICAS_SHARE * replicas;
  return !areFewMissing || nowMs - memory.incompleteSinceMs < START_WAIT_MS;
}

function planDecrease(input: ScalingInput, window: LoadWindow): ScalingPlan {
  const { memory, nowMs, ready, service, settings } = input;
  const { peaks, replicas, samples, sinceMs } = window;
  const keep = (reason: string): ScalingPlan => ({ replicas, reason, memory });
  const enoughFor = (load: Load): number => Math.max(settings.min, Math.ceil(load.tasks));
  const mean = meanLoad(samples);
  if (mean.tasks > TOLERATED_LOAD * replicas)
    return keep("the load is above its target, but has not been so in three measurements in a row");
  if (enoughFor(mean) >= replicas)
    return keep(replicas > settings.min ? "the load needs them" : "that is the minimum");
  if (isUpdateInProgress(service.update)) return keep("none is removed during an update");

  const [peak = mean] = peaks;
  const wait = formatDuration(settings.downAfter);
  const pauseMs = Math.min(DECREASE_PAUSE_MS, settings.downAfter);
  const hasJustDecreased = nowMs - (memory.decreasedMs ?? -Infinity) < pauseMs;
  if (nowMs - sinceMs < settings.downAfter || enoughFor(peak) >= replicas || hasJustDecreased)
    return keep(`replicas are removed once they have not been needed for ${wait}`);
  // Tasks that are overloaded show less than the real load.
  if (ready < replicas && peak.tasks > ready)
    return keep(`only ${ready} of ${replicas} replicas are ready, so the load is uncertain`);
  const reason = `for ${wait}, the load was at most ${describeLoad(peak, ready)}`;
  const fewer = enoughFor(peak);
  const continued = { ...window, replicas: fewer };
  return { replicas: fewer, reason, memory: { window: continued, decreasedMs: nowMs } };
}

/** Of several targets, the one that needs the most tasks decides. */
function describeLoad({ readings, tasks }: Load, ready: number): string {
  const decisive = readings.find((reading) => neededTasks([reading]) === tasks);
  return decisive === undefined ? "unknown" : describeReading(decisive, ready);
}
