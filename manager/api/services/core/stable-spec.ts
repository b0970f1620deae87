/** Chooses the spec that the tasks beside the canaries keep, and that an abort returns to. */
import { canaryRevision } from "../../../../shared/model/canary.js";
import { withSafeOrder } from "../../../../shared/model/default-order.js";
import { hashWithoutPlacement, type Revision } from "../../../../shared/model/revision.js";
import type { PreviousService, Service } from "../../../../shared/model/service.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { withHostPorts } from "./service-changes.js";

/**
 * Normally the stable revision is the one that most running tasks have, because an update that is paused or
 * still rolls has not proved its revision. During a rollback, the rollback's target is stable.
 */
export function stableSpec(view: StoreView, service: Service): PreviousService {
  const { frame, id, previous, update } = service;
  if (canaryRevision(service) !== undefined) return previous ?? service;
  if (update?.state === "rollback_started") return service;
  const running = new Map<number, number>();
  for (const { desired, revision, status } of view.tasksOfService(id))
    if (status.state === "running" && shouldRun(desired))
      running.set(revision, (running.get(revision) ?? 0) + 1);
  // Revisions with the same container count together. In a tie the older group wins, because it has run for longer.
  const groups = Map.groupBy(view.revisions(id), (revision) => hashWithoutPlacement(revision));
  const count = (group: readonly Revision[]): number =>
    group.reduce((sum, { number }) => sum + (running.get(number) ?? 0), 0);
  const most = [...groups.values()].reduce(
    (best, group) => (count(group) > count(best) ? group : best),
    [],
  );
  const newest = most.at(-1);
  if (newest === undefined) return service;
  const known = [service, previous].find((spec) =>
    most.some(({ number }) => number === spec?.revision),
  );
  const fitted = withSafeOrder(withHostPorts(frame, newest.hostPorts ?? []), newest.template);
  return known ?? { frame: fitted, revision: newest.number };
}
