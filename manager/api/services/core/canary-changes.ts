/**
 * Begins, keeps and ends the hold of an update at its canaries. The hold is part of the write that
 * stores the new revision, so the updater never sees that revision without it. While it lasts, the
 * service's previous spec has the stable revision.
 */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import {
  canaryCount,
  canaryRevision,
  canarySettings,
  hasTimedCanaries,
  ROUTED_CANARY_LABELS,
} from "../../../../shared/model/canary.js";
import { overlayTargets } from "../../../../shared/model/network.js";
import { primaryAlias } from "../../../../shared/model/primary-alias.js";
import {
  compareRevisions,
  hashWithoutPlacement,
  type Revision,
} from "../../../../shared/model/revision.js";
import { ROUTE_LABEL } from "../../../../shared/model/route.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { promotion } from "../../../orchestration/orchestrator/core/plan-hold.js";
import type { ChangeOf } from "../../../store/core/change.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { withCommitOf } from "./kept-commit.js";
import { stableSpec } from "./stable-spec.js";

type Update = ChangeOf<"update-service">;

const CANARY_FORMAT = 7;
const TIMED_CANARY_FORMAT = 10;
const HOLDING = "update holds at its canaries until it is promoted or aborted";

/**
 * Turns an update into one that holds at its canaries, if the service has canaries and the update needs new tasks.
 * @param change the update as it would be without canaries
 * @throws FailedPreconditionError if a manager has a release without canaries
 */
export function withCanaries(
  view: StoreView,
  service: Service,
  change: Update,
  atMs: number,
): Update {
  const { frame, newRevision } = change;
  const firstCanaryRevision = canaryRevision(service);
  const holds = firstCanaryRevision !== undefined;
  const current = view.revision(service.id, service.revision);
  if (!holds && (canaryCount(frame) === 0 || !needsCanaries(current, newRevision))) return change;

  const stable = stableSpec(view, service);
  const kept = view.revision(service.id, stable.revision);
  if (newRevision !== undefined && stable.revision !== service.revision) {
    // An update that returns to the stable containers needs no canaries.
    const restored = withCommitOf(kept, newRevision);
    // `rollbackOf` makes the canaries the first slots to be removed, as after an abort.
    const isAbort = holds && compareRevisions(kept, restored) === "none";
    const rollback = isAbort && { rollbackOf: stable.revision };
    if (!needsCanaries(kept, restored))
      return { ...change, newRevision: { ...restored, ...rollback } };
  }

  // Stable tasks without a network cannot serve a route. A route that came with the canaries then ends with them.
  const isReachable = kept?.mesh !== undefined || overlayTargets(kept?.template ?? {}).length > 0;
  const changesRoutes =
    newRevision === undefined &&
    frame.Labels?.[ROUTE_LABEL] !== service.frame.Labels?.[ROUTE_LABEL];
  const base = changesRoutes && isReachable ? withRoutesOf(frame, stable.frame) : stable.frame;
  // The stable tasks follow the number of replicas and the routes at once, and an abort undoes neither.
  const previous = { frame: { ...base, Mode: frame.Mode ?? {} }, revision: stable.revision };
  // An update that turns the canaries off promotes them.
  if (canarySettings(frame).count === 0)
    return { ...change, previous, update: promotion(service, atMs).update };
  checkReadableByManagers(view, hasTimedCanaries(frame) ? TIMED_CANARY_FORMAT : CANARY_FORMAT);
  checkKeepsAlias(frame, kept, newRevision ?? current);
  const startedAtMs = (newRevision ? undefined : service.update?.startedAtMs) ?? atMs;
  const canaryFrom = firstCanaryRevision ?? change.revision;
  const update = { state: "updating", message: HOLDING, startedAtMs, canaryFrom } as const;
  return { ...change, previous, update };
}

/**
 * Refuses canaries that rename the primary, because all clients get the alias of the newest revision at once.
 * @throws FailedPreconditionError
 */
function checkKeepsAlias(frame: ServiceFrame, stable?: Revision, canary?: Revision): void {
  const before = primaryAlias(frame, stable?.template)?.name;
  const after = primaryAlias(frame, canary?.template)?.name;
  if (before !== undefined && before !== after)
    throw new FailedPreconditionError(
      `the primary of ${serviceName(frame)} would lose the name ${before} at once, so canaries cannot try this change: make it with --canary 0`,
    );
}

/** Whether two revisions differ in something that canaries can try. All tasks need the ingress network and the port of a route at once. */
function needsCanaries(before: Revision | undefined, after: Revision | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const hash = (revision: Revision): string =>
    hashWithoutPlacement({ ...revision, mesh: "published", routePorts: {} });
  return hash(before) !== hash(after);
}

function withRoutesOf({ Labels: labels }: ServiceFrame, stable: ServiceFrame): ServiceFrame {
  const routes = labels?.[ROUTE_LABEL];
  if (routes) return { ...stable, Labels: { ...stable.Labels, [ROUTE_LABEL]: routes } };
  const others = Object.entries(stable.Labels ?? {}).filter(
    ([name]) => name !== ROUTE_LABEL && !ROUTED_CANARY_LABELS.includes(name),
  );
  return { ...stable, Labels: Object.fromEntries(others) };
}

/** @throws FailedPreconditionError */
export function planPromotion(service: Service, expectedVersion: number, atMs: number): Update {
  checkHolds(service);
  return { ...promotion(service, atMs), expectedVersion };
}

/** @throws FailedPreconditionError */
export function checkHolds(service: Service): void {
  if (canaryRevision(service) !== undefined) return;
  const last = service.update === undefined ? "" : ` (${service.update.message})`;
  throw new FailedPreconditionError(
    `service ${serviceName(service.frame)} has no update that holds at canaries${last}`,
  );
}
