/** Reads from a dry run why a change of a service cannot succeed. */
import { describeNodeShortage } from "../../../../shared/model/node-shortage.js";
import type { Service } from "../../../../shared/model/service.js";
import { isHeldBack } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";
import { commonMemberSources } from "../../../volumes/core/members.js";
import { groupBySlot, isRefused } from "../../orchestrator/core/slot.js";
import { describeObstacle } from "../../orchestrator/core/updater/describe-obstacle.js";
import { type Succession, SuccessorRoom } from "../../orchestrator/core/updater/successor-room.js";
import { volumePlace } from "../../orchestrator/core/volume-node.js";
import type { DryRunResult } from "./dry-run.js";

/**
 * @param view the state after the dry run
 * @param before the service before the change; undefined for a new one
 */
export function planObstacle(
  view: StoreView,
  service: Service,
  before: Service | undefined,
  { blocked, outlook }: DryRunResult,
): string | undefined {
  if (before === undefined) {
    const template = view.revision(service.id, service.revision)?.template ?? {};
    const hasMembers = commonMemberSources(service, template).length > 0;
    const perNode = hasMembers ? 1 : template.Placement?.MaxReplicas;
    return describeNodeShortage(service.frame, perNode, view.nodes().length);
  }
  const waitsForEver = outlook === "waiting" && service.revision !== before.revision;
  const succession = blocked ?? (waitsForEver ? findWaiting(view, service) : undefined);
  return succession && describeObstacle(view, before, succession);
}

/** The update does not fail for this successor, because its order or its failure action lets it wait. */
function findWaiting(view: StoreView, service: Service): Succession | undefined {
  const room = new SuccessorRoom(view, service.id, service.revision);
  for (const { active, key } of groupBySlot(view.tasksOfService(service.id))) {
    const [old, next] = active;
    if (old === undefined || next?.revision !== service.revision) continue;
    const succession = { old, next };
    const isBlocked = isHeldBack(next)
      ? volumePlace(view, service, key, next.revision).wait?.for === "user"
      : isRefused(next) && !room.fitsBeside(succession) && !room.awaitsNode(succession);
    if (isBlocked) return succession;
  }
  return undefined;
}
