/**
 * State of started rebalance moves. A moving slot has two active tasks: the old one, and a
 * replacement starting on another node. The move is abandoned if the replacement fails, if it no
 * longer improves the spread, or if a host may have missed its address; the old task keeps running.
 */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import { isPlaced, isReady, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import { disconnectedPeer } from "../disconnected-peer.js";
import type { ServiceContext } from "../service-context.js";
import type { Slot } from "../slot.js";
import type { Spread } from "./spread.js";

export type MoveState =
  | { readonly kind: "none" }
  | { readonly kind: "starting" }
  /** The old task can be stopped. */
  | { readonly kind: "running" }
  | {
      readonly kind: "failed";
      readonly replacement: Task;
      /** The node where the replacement failed; absent if the node is not to blame. */
      readonly avoid?: NodeId;
    };

/**
 * @param spread counts the slot on its replacement's node; on the old task's node if the move is
 * abandoned
 */
export function moveState(slot: Slot, context: ServiceContext, spread: Spread): MoveState {
  const [old, replacement, ...more] = slot.active;
  if (old === undefined || replacement?.relieves === undefined || more.length > 0) {
    return { kind: "none" };
  }
  if (isReady(replacement)) return { kind: "running" };
  // Without the old task the replacement is the slot's only task, which `repair-slot.ts` handles.
  if (isTerminal(old.status.state) || context.eligibilityOf(old) !== "eligible")
    return { kind: "none" };
  if (!context.isCurrent(replacement)) return { kind: "none" };
  const from = nodeOf(old, context);
  const to = nodeOf(replacement, context);
  if (to !== undefined) spread.count(to, -1);
  if (from !== undefined) spread.count(from, 1);
  if (hasFailed(replacement, context)) {
    const { nodeId } = replacement;
    return { kind: "failed", replacement, ...(nodeId !== undefined && { avoid: nodeId }) };
  }
  if (from === undefined || to === undefined || spread.gain(from, to) === undefined) {
    return { kind: "failed", replacement };
  }
  if (disconnectedPeer(context.view, context.service) !== undefined)
    return { kind: "failed", replacement };
  spread.count(from, -1);
  spread.count(to, 1);
  return { kind: "starting" };
}

/** The node on which the task runs or will run; undefined if it has ended or the node is down. */
export function nodeOf(task: Task, { view }: ServiceContext): Node | undefined {
  if (task.nodeId === undefined || isTerminal(task.status.state)) return undefined;
  const node = view.node(task.nodeId);
  return node?.status.state === "down" ? undefined : node;
}

/** The task ended or is not ready in time, its node is no longer eligible, or the scheduler rejected it. */
function hasFailed(replacement: Task, context: ServiceContext): boolean {
  if (isTerminal(replacement.status.state) || replacement.status.notReady?.isOverdue === true)
    return true;
  if (isPlaced(replacement)) return context.eligibilityOf(replacement) !== "eligible";
  const node = replacement.nodeId && context.view.node(replacement.nodeId);
  return !node || replacement.status.error !== undefined;
}
