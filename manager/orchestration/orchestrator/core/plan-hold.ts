/**
 * Decides whether the cluster ends the hold of an update at its canaries. All times follow from the
 * stored state.
 */
import { formatDuration } from "../../../../shared/core/format-duration.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import { canaryCount, canarySettings } from "../../../../shared/model/canary.js";
import type { RollbackCause } from "../../../../shared/model/rollback-cause.js";
import type { Service } from "../../../../shared/model/service.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { ChangeOf } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { judgeCanaries } from "../../canaries/core/judge-canaries.js";
import {
  byCountedRevision,
  countedRevision,
  type ServiceTraffic,
} from "../../canaries/core/sum-traffic.js";
import type { Action } from "./action.js";
import { describeCrashes } from "./crashes.js";

/** Within this time, the routers have sent their counts to a new leader. */
const REPORTED_WITHIN_MS = 10 * SECOND_MS;

type Promotion = ChangeOf<"update-service">;
export type HoldEnd = Promotion | Extract<Action, { kind: "roll-back" }>;

export interface HoldInput {
  readonly view: StoreView;
  readonly traffic: ServiceTraffic;
  /** The wall clock. */
  readonly atMs: number;
  /** How long this manager has been the leader. */
  readonly leadsForMs: number;
}

/** @returns undefined while the hold goes on, or if there is none */
export function planHold(
  service: Service,
  { atMs, leadsForMs, traffic, view }: HoldInput,
): HoldEnd | undefined {
  const { frame, update, version: basis } = service;
  if (update?.canaryFrom === undefined) return undefined;
  const { startedAtMs } = update;
  const abort = (cause: RollbackCause, reason: string): HoldEnd => ({
    kind: "roll-back",
    basis,
    update: {
      state: "rollback_started",
      cause,
      message: `canaries aborted: ${reason}`,
      startedAtMs,
    },
  });
  const verdict = judgeCanaries(service, byCountedRevision(view, service, traffic));
  if (verdict.kind === "failing") return abort("canary-errors", verdict.reason);
  if (leadsForMs < REPORTED_WITHIN_MS) return undefined;
  const { abortAfter, promoteAfter } = canarySettings(frame);
  if (promoteAfter !== undefined) {
    const tasks = view.tasksOfService(service.id);
    const isCurrent = (task: Task): boolean =>
      countedRevision(view, service, task.revision) === service.revision;
    const canaries = tasks.filter(isCurrent);
    const others = tasks.filter((task) => !isCurrent(task));
    const period = { fromMs: startedAtMs, toMs: atMs };
    const crashes = describeCrashes(canaries, period);
    // If the stable tasks restart too, the new revision is not the cause.
    const restartsOthers = others.some((task) =>
      task.restartsAtMs?.some((restartMs) => restartMs > startedAtMs),
    );
    if (crashes !== undefined && !restartsOthers)
      return abort("canary-errors", `revision ${service.revision} ${crashes}`);
    const proven = canaries.filter((task) => readyForMs(task, atMs) >= promoteAfter);
    const hasPassed = proven.length >= Math.max(1, canaryCount(frame)) && !verdict.isAboveLimit;
    if (hasPassed && update.state === "updating")
      return promotion(service, atMs, `canaries promoted after ${formatDuration(promoteAfter)}`);
  }
  if (abortAfter !== undefined && atMs - startedAtMs >= abortAfter)
    return abort("canary-timeout", `they were not promoted within ${formatDuration(abortAfter)}`);
  return undefined;
}

/** Ends the hold, and keeps the spec. */
export function promotion(
  service: Service,
  atMs: number,
  message = "canaries promoted",
): Promotion & Required<Pick<Promotion, "update">> {
  const { frame, id: serviceId, previous, revision } = service;
  const update = {
    state: "updating",
    message,
    startedAtMs: service.update?.startedAtMs ?? atMs,
  } as const;
  return {
    kind: "update-service",
    serviceId,
    frame,
    revision,
    update,
    ...(previous && { previous }),
  };
}

function readyForMs(task: Task, atMs: number): number {
  return shouldRun(task.desired) && isReady(task) ? atMs - task.updatedAtMs : 0;
}
