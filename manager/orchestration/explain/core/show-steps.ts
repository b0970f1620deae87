/** API representation of planned steps and waiting tasks. */
import { NS_PER_MS } from "../../../../shared/core/time.js";
import type {
  PlannedAction as ShownAct,
  PlannedStep as ShownStep,
  WaitingTasks as ShownWaiting,
} from "../../../../shared/docker-api/plan-and-explain.js";
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import type { StoreView } from "../../../store/core/view.js";
import type { NodeRefusal } from "./explain-placement.js";
import type { PlannedAction, PlannedStep } from "./planned-steps.js";
import { slotName } from "./task-name.js";
import type { WaitingTasks } from "./waiting-tasks.js";

/** Number of rejecting nodes listed one by one, those with the smallest shortfall first. */
const NEAREST_SHOWN = 5;

export function showSteps(
  view: StoreView,
  serviceId: ServiceId,
  steps: readonly PlannedStep[],
): ShownStep[] {
  return steps.map(({ afterMs, awaits, actions }) => ({
    After: Math.round(afterMs * NS_PER_MS),
    AwaitsHosts: awaits === "hosts",
    Acts: actions.map((act) => showAct(view, serviceId, act)),
  }));
}

function showAct(view: StoreView, serviceId: ServiceId, act: PlannedAction): ShownAct {
  const { kind, slot, taskId, order, fromNodeId, toNodeId, revision, reason } = act;
  return {
    Do: kind,
    ...(slot === undefined ? {} : { Name: slotName(view, serviceId, slot) }),
    ...(taskId === undefined ? {} : { TaskID: taskId }),
    ...(order === undefined ? {} : { Order: order }),
    ...(fromNodeId === undefined
      ? {}
      : { FromNodeID: fromNodeId, From: hostname(view, fromNodeId) }),
    ...(toNodeId === undefined ? {} : { ToNodeID: toNodeId, To: hostname(view, toNodeId) }),
    ...(revision === undefined ? {} : { Revision: revision }),
    Why: reason,
  };
}

export function showWaiting(view: StoreView, waiting: WaitingTasks): ShownWaiting {
  const { names, reason, placement } = waiting;
  if (placement === undefined) return { Names: [...names], Reason: reason };
  return {
    Names: [...names],
    Reason: reason,
    Filters: placement.counts.map(({ filter, nodes }) => ({ Filter: filter, Nodes: nodes })),
    Nearest: placement.refused.slice(0, NEAREST_SHOWN).map((refusal) => showRefusal(view, refusal)),
    Others: Math.max(0, placement.refused.length - NEAREST_SHOWN),
  };
}

function showRefusal(
  view: StoreView,
  { nodeId, filters, reason }: NodeRefusal,
): NonNullable<ShownWaiting["Nearest"]>[number] {
  return { NodeID: nodeId, Node: hostname(view, nodeId), Filters: [...filters], Words: reason };
}

function hostname(view: StoreView, nodeId: NodeId): string {
  const node = view.node(nodeId);
  return node === undefined ? nodeId : nodeHostname(node);
}
