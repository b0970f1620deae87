/** Checks a service's minimum of ready tasks, applies its override, and shows its status. */
import type {
  Service as ShownService,
  ServiceFrame,
} from "../../../../shared/docker-api/service-spec.js";
import { InvalidFieldError, invalidServiceLabel } from "../../../../shared/errors/invalid-field.js";
import {
  MIN_AVAILABLE_FORMAT,
  MIN_AVAILABLE_LABEL,
  minAvailable,
  requestedMinimum,
} from "../../../../shared/model/availability.js";
import { replicaCount } from "../../../../shared/model/scaling.js";
import { isScheduled } from "../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import { isAutoscaled, replicaRange } from "../../../../shared/settings/core/replica-range.js";
import { describeHeldStops } from "../../../orchestration/explain/core/held-stops.js";
import { ServiceContext } from "../../../orchestration/orchestrator/core/service-context.js";
import { isUpdateInProgress } from "../../../orchestration/orchestrator/core/updater/update-settings.js";
import type { Change } from "../../../store/core/change.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";

/** @throws InvalidArgumentError, FailedPreconditionError */
export function checkMinAvailable(
  view: StoreView,
  frame: ServiceFrame,
  before?: ServiceFrame,
  { ignoresMinimum = false } = {},
): void {
  const minimum = requestedMinimum(frame);
  if (minimum === 0) return;
  if (isJob(frame) || isScheduled(frame))
    throw invalidServiceLabel(
      MIN_AVAILABLE_LABEL,
      "the tasks of a job end, so it cannot have a minimum",
    );
  checkReadableByManagers(view, MIN_AVAILABLE_FORMAT);
  // An autoscaled service gets at least its minimum of replicas, whatever number the spec has.
  if (isAutoscaled(frame) && replicaCount(frame) > 0) return;
  const missingReplicas = (counted: ServiceFrame = {}): number =>
    requestedMinimum(counted) - minAvailable(counted);
  if (ignoresMinimum || missingReplicas(frame) <= missingReplicas(before)) return;
  const name = serviceName(frame);
  const keepsMinimum = before !== undefined && requestedMinimum(before) === minimum;
  const override = keepsMinimum
    ? `, or use \`skep service scale --ignore-min-available ${name}=${minAvailable(frame)}\``
    : "";
  throw new InvalidFieldError(
    `Labels.${MIN_AVAILABLE_LABEL}`,
    `service ${name} would have fewer replicas (${minAvailable(frame)}) than its minimum of ready tasks (${minimum}): lower the minimum${override}`,
  );
}

export function minimumWarnings({ frame }: Service): string[] {
  const minimum = minAvailable(frame);
  const fewestReplicas = replicaRange(frame)?.min ?? frame.Mode?.Replicated?.Replicas;
  if (minimum === 0 || minimum !== fewestReplicas) return [];
  return [
    "its minimum of ready tasks leaves none to spare: an update, a drain, a move or a backup that must stop a task first will wait.",
  ];
}

/**
 * Lets an update ignore the minimum of ready tasks. The override is part of the update's status, so it ends with the
 * update. A request that changes nothing else applies it to the running update or rollback, and keeps the previous spec.
 */
export function ignoringMinimum(service: Service, change: Change, atMs: number): Change {
  if (change.kind !== "update-service" || isJob(change.frame) || isScheduled(change.frame))
    return change;
  const { previous, revision, update } = service;
  const isSame =
    change.revision === revision && canonicalText(change.frame) === canonicalText(service.frame);
  const started = { state: "updating", message: "update in progress", startedAtMs: atMs } as const;
  const running = isSame && isUpdateInProgress(update) ? update : started;
  return {
    ...change,
    ...(isSame && previous && { previous }),
    update: { ...(change.update ?? running), ignoresMinimum: true },
  };
}

export function showAvailability(
  view: StoreView,
  service: Service,
  atMs: number,
): Pick<ShownService, "AvailabilityStatus"> {
  const context = new ServiceContext(view, service, { atMs, nowMs: 0 }, new Map());
  if (context.availability === undefined) return {};
  const { minimum: Minimum, ready: Ready } = context.availability;
  return { AvailabilityStatus: { Minimum, Ready, Waits: describeHeldStops(context) } };
}
