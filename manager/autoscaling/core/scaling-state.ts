/** Decides what a plan adds to the stored state of a service. A limit is stored only if it lasts. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { replicaCount, type ScalingLimit } from "../../../shared/model/autoscaling.js";
import type { Service } from "../../../shared/model/service.js";
import type { ChangeOf } from "../../store/core/change.js";
import type { ScalingDecision } from "./plan-scaling.js";

/** The time in which the plans of a service have had a limit, or none (monotonic clock). */
export interface LimitStreak {
  /** Undefined if the limit has ended. */
  readonly limit: ScalingLimit | undefined;
  readonly sinceMs: number;
  /** The last plan that had a limit. */
  readonly lastMs: number;
}

const CHANGES_KEPT = 20;
const LIMIT_LASTS_MS = 30 * SECOND_MS;
/** A noisy load is not too high in every measurement. A streak outlasts a pause up to this time. */
const PAUSE_MS_MAX = 15 * SECOND_MS;

export function followLimit(
  streak: LimitStreak | undefined,
  limit: ScalingLimit | undefined,
  nowMs: number,
): LimitStreak {
  if (limit !== undefined) {
    const sinceMs = streak?.limit === undefined ? nowMs : streak.sinceMs;
    // The first wording stays, because the next one may only name another host or task.
    const first = streak?.limit?.cause === limit.cause ? streak.limit : limit;
    return { limit: first, sinceMs, lastMs: nowMs };
  }
  const hasEnded = streak?.limit !== undefined && nowMs - streak.lastMs > PAUSE_MS_MAX;
  if (streak === undefined || hasEnded) return { limit: undefined, sinceMs: nowMs, lastMs: nowMs };
  return streak;
}

/** @returns undefined if the stored state stays as it is */
export function scalingChange(
  service: Service,
  { reason, replicas }: ScalingDecision,
  streak: LimitStreak,
  { atMs, nowMs }: { readonly atMs: number; readonly nowMs: number },
): ChangeOf<"scale-service"> | undefined {
  const stored = service.scaling ?? { changes: [] };
  const from = replicaCount(service.frame);
  const limit = replicas === 0 ? undefined : lastingLimit(stored.limit, streak, nowMs);
  if (replicas === from && limit?.cause === stored.limit?.cause) return undefined;
  const added = replicas === from ? [] : [{ atMs, from, to: replicas, reason }];
  const changes = [...stored.changes, ...added].slice(-CHANGES_KEPT);
  const scaling = { changes, ...(limit && { limit }) };
  return { kind: "scale-service", serviceId: service.id, replicas, scaling };
}

function lastingLimit(
  stored: ScalingLimit | undefined,
  { lastMs, limit, sinceMs }: LimitStreak,
  nowMs: number,
): ScalingLimit | undefined {
  const lastedMs = (limit === undefined ? nowMs : lastMs) - sinceMs;
  return lastedMs >= LIMIT_LASTS_MS ? limit : stored;
}
