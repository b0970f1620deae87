/**
 * Begins, keeps and ends the hold of an update at its canaries. The hold is part of the write that
 * stores the new revision, so the updater never sees that revision without it. While it lasts, the
 * service's previous spec has the stable revision.
 */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { canaryCount, canaryRevision, canarySettings } from "../../../../shared/model/canary.js";
import { compareRevisions } from "../../../../shared/model/revision.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { ChangeOf } from "../../../store/core/change.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";

type Update = ChangeOf<"update-service">;

const CANARY_FORMAT = 7;
const HOLDING = "update holds at its canaries until it is promoted or aborted";

/**
 * @param change an update as it would be without canaries
 * @throws FailedPreconditionError a manager has a release without canaries
 */
export function withCanaries(
  view: StoreView,
  service: Service,
  change: Update,
  atMs: number,
): Update {
  const { frame, newRevision } = change;
  const from = canaryRevision(service);
  if (from === undefined && (newRevision === undefined || canaryCount(frame) === 0)) return change;
  const stable = (from === undefined ? undefined : service.previous) ?? service;
  const next = newRevision ?? view.revision(service.id, service.revision);
  const difference = compareRevisions(view.revision(service.id, stable.revision), next);
  // This makes the canaries the first slots to be removed, as after an abort.
  if (difference === "none" && newRevision !== undefined)
    return { ...change, newRevision: { ...newRevision, rollbackOf: stable.revision } };
  if (difference !== "container") return change;
  // The stable tasks follow the number of replicas at once, and an abort does not undo that.
  const previous = {
    frame: { ...stable.frame, Mode: frame.Mode ?? {} },
    revision: stable.revision,
  };
  if (canarySettings(frame).count === 0) return { ...change, previous, ...promoted(service, atMs) };
  checkReadableByManagers(view, CANARY_FORMAT);
  const startedAtMs = (newRevision ? undefined : service.update?.startedAtMs) ?? atMs;
  const canaryFrom = from ?? change.revision;
  const update = { state: "updating", message: HOLDING, startedAtMs, canaryFrom } as const;
  return { ...change, previous, update };
}

/** @throws FailedPreconditionError */
export function planPromotion(service: Service, expectedVersion: number, atMs: number): Update {
  checkHolds(service);
  const { frame, id: serviceId, previous, revision } = service;
  const kept = { serviceId, expectedVersion, frame, revision, ...(previous && { previous }) };
  return { kind: "update-service", ...kept, ...promoted(service, atMs) };
}

/** @throws FailedPreconditionError */
export function checkHolds(service: Service): void {
  if (canaryRevision(service) !== undefined) return;
  const last = service.update === undefined ? "" : ` (${service.update.message})`;
  throw new FailedPreconditionError(
    `service ${serviceName(service.frame)} has no update that holds at canaries${last}`,
  );
}

function promoted({ update }: Service, atMs: number): Pick<Update, "update"> {
  const startedAtMs = update?.startedAtMs ?? atMs;
  return { update: { state: "updating", message: "canaries promoted", startedAtMs } };
}
