/** Decides what a plan adds to the stored state of a service. A limit is stored only if it lasts. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import { replicaCount, type ScalingLimit } from "../../../../shared/model/scaling.js";
import type { Service } from "../../../../shared/model/service.js";
import type { ChangeOf } from "../../../store/core/change.js";
import type { ScalingDecision } from "./plan-scaling.js";

/** The time in which the plans of a service have had the same limit, or none (monotonic clock). */
export interface LimitStreak {
  readonly limit: ScalingLimit | undefined;
  readonly sinceMs: number;
  /** The last plan of the streak. */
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
  if (streak === undefined) return { limit, sinceMs: nowMs, lastMs: nowMs };
  // The first wording stays, because the next one may only name another host or task.
  if (streak.limit?.cause === limit?.cause) return { ...streak, lastMs: nowMs };
  const dependsOnLoad = streak.limit !== undefined && streak.limit.cause !== "measurement";
  if (dependsOnLoad && nowMs - streak.lastMs <= PAUSE_MS_MAX) return streak;
  return { limit, sinceMs: nowMs, lastMs: nowMs };
}

/** @returns undefined if the stored state stays as it is */
export function scalingChange(
  service: Service,
  { reason, replicas }: ScalingDecision,
  streak: LimitStreak,
  atMs: number,
): ChangeOf<"scale-service"> | undefined {
  const stored = service.scaling ?? { changes: [] };
  const from = replicaCount(service.frame);
  const lasting = streak.lastMs - streak.sinceMs >= LIMIT_LASTS_MS ? streak.limit : stored.limit;
  const limit = replicas === 0 ? undefined : lasting;
  if (replicas === from && limit?.cause === stored.limit?.cause) return undefined;
  const added = replicas === from ? [] : [{ atMs, from, to: replicas, reason }];
  const changes = [...stored.changes, ...added].slice(-CHANGES_KEPT);
  const scaling = { changes, ...(limit && { limit }) };
  return { kind: "scale-service", serviceId: service.id, replicas, scaling };
}
