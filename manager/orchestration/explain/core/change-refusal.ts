/** Reads from a dry run why a change of a service cannot succeed. */
import { minAvailable } from "../../../../shared/model/availability.js";
import type { Service } from "../../../../shared/model/service.js";
import { isHeldBack } from "../../../../shared/model/task.js";
import { newMemberVolumes } from "../../../scheduling/volumes/core/volume-demands.js";
import { volumePlace } from "../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../store/core/view.js";
import { groupBySlot, isRefused } from "../../orchestrator/core/slot.js";
import { describeBlockedSuccessor } from "../../orchestrator/core/updater/describe-blocked-successor.js";
import { type Succession, SuccessorRoom } from "../../orchestrator/core/updater/successor-room.js";
import type { DryRunResult } from "./dry-run.js";

/**
 * @param view the state after the dry run
 * @param before the service before the change; undefined for a new one
 */
export function changeRefusal(
  view: StoreView,
  service: Service,
  before: Service | undefined,
  { blocked, outlook }: DryRunResult,
): string | undefined {
  // A service that already runs may have lost a node, and must still be updatable.
  if (before === undefined) return describeNodeShortage(view, service);
  const waitsForEver = outlook === "waiting" && service.revision !== before.revision;
  const succession = blocked ?? (waitsForEver ? findWaiting(view, service) : undefined);
  return succession && describeBlockedSuccessor(view, before, succession);
}

/**
 * Members that need each other, such as those of a database, may never become ready while one of
 * them has no node.
 */
function describeNodeShortage(view: StoreView, service: Service): string | undefined {
  const template = view.revision(service.id, service.revision)?.template ?? {};
  const needsOwnNodes = newMemberVolumes(service, template) !== undefined;
  if (!needsOwnNodes && minAvailable(service.frame) === 0) return undefined;
  const perNode = needsOwnNodes ? 1 : (template.Placement?.MaxReplicas ?? 0);
  if (perNode === 0) return undefined;
  const replicas = service.frame.Mode?.Replicated?.Replicas ?? 0;
  const needed = Math.ceil(replicas / perNode);
  const present = view.nodes().length;
  if (needed <= present) return undefined;
  return `it needs ${needed} nodes for its ${replicas} replicas, and the cluster has ${present}: add hosts with \`skep cluster add HOST\`, or use --detach if they are about to join`;
}

/**
 * Finds a successor that would wait for ever. It does not fail the update, because the update's
 * order or failure action lets it wait.
 */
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
