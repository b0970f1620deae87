/**
 * Global mode: one task on every eligible node. The node is the slot, so tasks never move: a new
 * node gets a task, a drained node or one that no longer satisfies the constraints loses its task,
 * and an unreachable node keeps its task because no other node could run it instead.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { type Node, nodeAvailability } from "../../../../shared/model/node.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { Action } from "./action.js";
import type { ServiceContext } from "./service-context.js";
import type { Slot } from "./slot.js";
import { removeSlot, type SlotPlan } from "./slot-plan.js";

/**
 * `eligible`: runs the service. `paused`: keeps its task and gets no new one (paused, or its agent
 * is disconnected). `down`: may still run its task. `ineligible`: must not run this service.
 * `removed`: no longer part of the cluster.
 */
type NodeState = "eligible" | "paused" | "down" | "ineligible" | "removed";

/** @param slots all slots of the service */
export function planGlobalSlots(
  nodes: readonly Node[],
  slots: readonly Slot[],
  context: ServiceContext,
): SlotPlan {
  const states = new Map(nodes.map((node) => [node.id, nodeState(node, context)]));
  const stateAt = ({ key }: Slot): NodeState => states.get(key as NodeId) ?? "removed";
  const held = slots.filter((slot) => isHeldByNode(slot, context));
  const heldKeys = new Set(held.map((slot) => slot.key));
  const kept = held.filter((slot) => ["eligible", "paused"].includes(stateAt(slot)));
  return {
    slots,
    vacant: nodes
      .filter(({ id }) => states.get(id) === "eligible" && !heldKeys.has(id))
      .map(({ id }) => id),
    kept,
    updatable: kept.filter((slot) => stateAt(slot) === "eligible"),
    actions: slots.flatMap((slot) => clearSlot(slot, stateAt(slot), context)),
  };
}

function nodeState(node: Node, context: ServiceContext): NodeState {
  if (node.status.state === "down") return "down";
  const availability = nodeAvailability(node);
  if (availability === "drain" || !context.acceptsNode(node)) return "ineligible";
  return availability === "active" && node.status.state === "ready" ? "eligible" : "paused";
}

/**
 * A slot is held while it has an active task, or if its last task ended by itself and must not be
 * restarted. A task that was stopped by a drain does not hold it: the node may return.
 */
function isHeldByNode(slot: Slot, context: ServiceContext): boolean {
  if (slot.active.length > 0) return true;
  const last = slot.past.at(-1);
  return last !== undefined && endedForGood(last, context);
}

function endedForGood(task: Task, context: ServiceContext): boolean {
  const { state } = task.status;
  if (state !== "complete" && state !== "failed" && state !== "rejected") return false;
  // Evaluated at the time of the end: attempts must not become available again when a window has
  // passed.
  return context.decideRestart(task, task.updatedAtMs).kind === "finish";
}

function clearSlot(slot: Slot, state: NodeState, context: ServiceContext): Action[] {
  switch (state) {
    case "eligible":
    case "paused":
      return [];
    case "down":
      // A task that was never placed there does not need the node.
      return slot.active
        .filter((task) => !isPlaced(task) && !isTerminal(task.status.state))
        .map(stop);
    case "ineligible":
      return slot.active.filter((task) => !context.isCompleted(task)).map(stop);
    case "removed":
      return removeSlot(slot);
  }
}

function stop({ id }: Task): Action {
  return { kind: "stop-task", taskId: id };
}
