/**
 * Explains why nodes reject a task: the filters that fail on each node, ordered by how close the
 * node is to accepting it.
 */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { holdsResources } from "../../../../shared/model/resources.js";
import type { PlacementFacts } from "../../../scheduling/core/cluster-state.js";
import { hostPortsOf } from "../../../scheduling/core/demand.js";
import {
  FILTER_NAMES,
  type FilterFailure,
  type FilterName,
} from "../../../scheduling/core/filter-failure.js";
import { filterFailures } from "../../../scheduling/core/filters.js";
import type { StoreView } from "../../../store/core/view.js";
import { taskName } from "./task-name.js";

export interface PlacementExplanation {
  readonly eligible: readonly NodeId[];
  /** Each node counts for the first filter that rejects it; highest count first. */
  readonly counts: readonly FilterCount[];
  /** Every rejecting node, the closest match first. */
  readonly refused: readonly NodeRefusal[];
}

export interface FilterCount {
  readonly filter: FilterName;
  readonly nodes: number;
}

export interface NodeRefusal {
  readonly nodeId: NodeId;
  readonly filters: readonly FilterName[];
  /** A phrase that follows the node's name in a sentence. */
  readonly reason: string;
}

/** @param nodeId set if the task is bound to that node */
export function explainPlacement(
  view: StoreView,
  serviceId: ServiceId,
  { demand, nodes, unboundDemand }: PlacementFacts,
  nodeId?: NodeId,
): PlacementExplanation {
  const candidates = nodeId === undefined ? nodes : nodes.filter(({ node }) => node.id === nodeId);
  const checked = candidates.map((load) => ({
    id: load.node.id,
    failures: filterFailures(load, nodeId === undefined ? unboundDemand : demand, serviceId),
  }));
  const refused = checked.filter(({ failures }) => failures.length > 0);
  return {
    eligible: checked.filter(({ failures }) => failures.length === 0).map(({ id }) => id),
    counts: countFirst(refused.flatMap(({ failures }) => failures.slice(0, 1))),
    refused: refused
      .sort((a, b) => nearestFirst(a.failures, b.failures) || (a.id < b.id ? -1 : 1))
      .map(({ id, failures }) => ({
        nodeId: id,
        filters: failures.map(({ filter }) => filter),
        reason: failures.map((failure) => describeFailure(view, id, failure)).join("; "),
      })),
  };
}

function countFirst(failures: readonly FilterFailure[]): FilterCount[] {
  const counts = FILTER_NAMES.map((filter) => ({
    filter,
    nodes: failures.filter((failure) => failure.filter === filter).length,
  }));
  return counts.filter(({ nodes }) => nodes > 0).sort((a, b) => b.nodes - a.nodes);
}

/**
 * Fewer failing filters first, then the later filter, whose requirement is easier to change, then
 * the smaller shortfall.
 */
function nearestFirst(a: readonly FilterFailure[], b: readonly FilterFailure[]): number {
  return a.length - b.length || rank(b) - rank(a) || shareOf(a) - shareOf(b);
}

function rank([first]: readonly FilterFailure[]): number {
  return first === undefined ? 0 : FILTER_NAMES.indexOf(first.filter);
}

function shareOf(failures: readonly FilterFailure[]): number {
  return Math.max(...failures.map(({ shortfall }) => shortfall));
}

function describeFailure(
  view: StoreView,
  nodeId: NodeId,
  { reason, portsTaken = [] }: FilterFailure,
): string {
  if (portsTaken.length === 0) return reason;
  return portsTaken
    .map((port) => `has port ${port} taken${describeHolder(view, nodeId, port)}`)
    .join("; ");
}

function describeHolder(view: StoreView, nodeId: NodeId, port: string): string {
  const holder = view.tasksOfNode(nodeId).find((task) => {
    const revision = view.revision(task.serviceId, task.revision);
    return holdsResources(task) && revision !== undefined && hostPortsOf(revision).includes(port);
  });
  return holder === undefined ? "" : ` by ${taskName(view, holder)}`;
}
