/**
 * Whether a task may stay on its node after the node has changed: its state, its availability, its
 * capacity, or a label or role that a placement constraint refers to. Tasks on a paused node stay.
 */
import { type Constraint, matchesNode } from "../../../../shared/model/constraint.js";
import { genericCapacity } from "../../../../shared/model/generic-resources.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  cannotApplyNetworks,
  isUnreported,
  type Node,
  nodeAvailability,
} from "../../../../shared/model/node.js";
import {
  fits,
  holdsResources,
  nodeCapacity,
  reservationOf,
  subtractResources,
} from "../../../../shared/model/resources.js";
import { predecessorOf } from "../../../../shared/model/successor.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { GenericResourcePool } from "../../../scheduling/core/generic-resource-pool.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * `eligible`: the task may stay. `leaving`: it must leave, and its node can stop it. `lost`: its
 * node is unreachable and may still run it, so the replacement does not wait for it to stop.
 */
export type NodeEligibility = "eligible" | "leaving" | "lost";

/** @param node the current state of the task's node; undefined if it was removed */
export function nodeEligibility(
  task: Task,
  node: Node | undefined,
  constraints: readonly Constraint[],
): NodeEligibility {
  if (!isPlaced(task)) return "eligible"; // the scheduler will check the node
  if (node === undefined || node.status.state === "down") return "lost";
  switch (nodeAvailability(node)) {
    case "drain":
      return "leaving";
    case "pause":
      return "eligible";
    case "active":
      return matchesNode(constraints, node) ? "eligible" : "leaving";
  }
}

/** Whether the task cannot get its container, because its node cannot set up its networks. */
export function waitsForNetwork({ addresses, status }: Task, node: Node | undefined): boolean {
  if (addresses === undefined || !cannotApplyNetworks(node)) return false;
  return ["assigned", "accepted", "preparing"].includes(status.state);
}

/**
 * A task on a down node does not count as running: its state is only the last one that was
 * reported.
 */
export function isLostWithNode(view: StoreView, task: Task): boolean {
  if (task.nodeId === undefined || !isPlaced(task) || isTerminal(task.status.state)) return false;
  return view.node(task.nodeId)?.status.state === "down";
}

/** Whether a node's change can affect its tasks' eligibility, or which tasks it may get. */
export function affectsEligibility(before: Node, after: Node): boolean {
  return (
    before.status.state !== after.status.state ||
    isUnreported(before) !== isUnreported(after) ||
    before.spec !== after.spec ||
    before.description !== after.description ||
    before.status.address !== after.status.address
  );
}

/** Active tasks that exceed the capacity of their node after it shrank: the newest ones. */
export function tasksBeyondCapacity(view: StoreView, nodeId: NodeId): readonly Task[] {
  const node = view.node(nodeId);
  if (node?.description === undefined || nodeAvailability(node) !== "active") return [];
  let free = nodeCapacity(node);
  const pool = new GenericResourcePool();
  pool.setCapacity(genericCapacity(node));
  const excess: Task[] = [];
  const active = view.tasksOfNode(nodeId).filter((task) => shouldRun(task.desired));
  for (const task of active.filter(holdsResources).sort(byAge)) {
    // A successor needs its room only after its predecessor has stopped.
    if (predecessorOf(view, task)?.nodeId === nodeId) continue;
    const template = view.revision(task.serviceId, task.revision)?.template ?? {};
    const reserved = reservationOf(template);
    const { generics = [] } = task;
    if (fits(reserved, free) && pool.has(generics)) {
      free = subtractResources(free, reserved);
      pool.count(generics, 1);
    } else excess.push(task);
  }
  return excess;
}

/** `version` follows the order of the log: the oldest task has the lowest. */
function byAge(a: Task, b: Task): number {
  return a.version - b.version || (a.id < b.id ? -1 : 1);
}
