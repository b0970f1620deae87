/**
 * The settings of a rolling update, converted from the spec. A rollback has settings of its own.
 */
import { NS_PER_MS } from "../../../../../shared/core/time.js";
import type { UpdateConfig } from "../../../../../shared/docker-api/service-spec.js";
import { hasDefaultOrder } from "../../../../../shared/model/default-order.js";
import { startsTogether } from "../../../../../shared/model/default-parallelism.js";
import type { Service, UpdateProgress } from "../../../../../shared/model/service.js";

export interface UpdateSettings {
  /** Slots at a time. */
  readonly parallelism: number;
  /** How long a slot still counts as in progress after its new task runs. */
  readonly delayMs: number;
  /** Minimum time that a new task must run, or it counts as failed. */
  readonly monitorMs: number;
  /** Share of the updated slots, from 0 to 1. */
  readonly maxFailureRatio: number;
  readonly failureAction: NonNullable<UpdateConfig["FailureAction"]>;
  readonly order: NonNullable<UpdateConfig["Order"]>;
  /** The order gives way to stop-first where a new task has no room. */
  readonly isDefaultOrder: boolean;
  /** No user has stated a parallelism, and all new tasks start at once where there is room. */
  readonly startsTogether: boolean;
}

export function updateSettings({ frame, update }: Service): UpdateSettings {
  const config: UpdateConfig =
    (isRollback(update) ? frame.RollbackConfig : frame.UpdateConfig) ?? {};
  const { FailureAction: action = "pause", Parallelism: parallelism = 0 } = config;
  const kind = isRollback(update) ? "rollback" : "update";
  const together = startsTogether(frame, kind);
  return {
    isDefaultOrder: hasDefaultOrder(frame, kind),
    startsTogether: together,
    parallelism: parallelism === 0 || together ? Number.MAX_SAFE_INTEGER : parallelism,
    delayMs: (config.Delay ?? 0) / NS_PER_MS,
    monitorMs: (config.Monitor ?? 0) / NS_PER_MS,
    maxFailureRatio: config.MaxFailureRatio ?? 0,
    failureAction: isRollback(update) && action === "rollback" ? "pause" : action,
    order: config.Order ?? "stop-first",
  };
}

export function isRollback(update: UpdateProgress | undefined): boolean {
  return update !== undefined && update.state.startsWith("rollback_");
}

/** Whether tasks are still being replaced or monitored. */
export function isUpdateInProgress(update: UpdateProgress | undefined): update is UpdateProgress {
  return update?.state === "updating" || update?.state === "rollback_started";
}

/** Whether an update or a rebalance is in progress. */
export function isReplacingTasks({ rebalance, update }: Service): boolean {
  return isUpdateInProgress(update) || rebalance?.state === "rebalancing";
}
