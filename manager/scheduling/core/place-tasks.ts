/** Places a group of identical tasks one by one, each on the best node at that point. */
import type { PlacementStrategy } from "../../../shared/docker-api/swarm-spec.js";
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { hasNetworkFault, type Node } from "../../../shared/model/node.js";
import type { GenericShare, Task } from "../../../shared/model/task.js";
import type { Change } from "../../store/core/change.js";
import {
  type Candidates,
  type CandidateSearch,
  type NodePredicate,
  SpreadByLabels,
  SpreadByService,
} from "./candidates.js";
import type { Demand } from "./demand.js";
import { classAccepts, nodeAccepts } from "./filters.js";
import type { NodeIndex } from "./node-index.js";
import type { NodeLoad } from "./node-load.js";
import type { TaskKind } from "./task-kind.js";

/** The nodes with a network fault are tried separately, as a last resort. */
export type TriedNodes = "working" | "faulty";

/** Tasks of one revision of a service, with the same requirements. */
export interface TaskGroup {
  readonly kind: TaskKind;
  readonly demand: Demand;
  readonly tasks: Iterable<TaskId>;
  readonly nodes: TriedNodes;
  /** Nodes that are used only if no other node accepts the task. */
  readonly avoided: ReadonlySet<NodeId>;
  /** Nodes that are tried first, unless they are avoided. */
  readonly preferred?: ReadonlySet<NodeId>;
  readonly strategy: PlacementStrategy;
}

export interface Placement {
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
  /** Assigned generic resources; absent if the task requests none. */
  readonly generics?: readonly GenericShare[];
}

/** The change that assigns the task to its node. */
export function assignmentOf({ taskId, nodeId, generics }: Placement): Change {
  const message = "scheduler assigned task to node";
  return { kind: "assign-task", taskId, nodeId, message, ...(generics && { generics }) };
}

/**
 * Places as many tasks as fit, in order, and counts them in the index. All tasks have the same
 * requirements, so the first one without a node ends the search.
 */
export function placeTasks(index: NodeIndex, group: TaskGroup): Placement[] {
  const { kind, demand, strategy } = group;
  const placements: Placement[] = [];
  const tasks = group.tasks[Symbol.iterator]();
  let task = tasks.next();
  for (const admits of rounds(group)) {
    if (task.done === true) break;
    const candidates = candidatesFor(index, { kind, demand, admits, strategy });
    for (let load = candidates.next(); load !== undefined; load = candidates.next()) {
      placements.push(place(task.value, load, { index, group }));
      candidates.putBack(load);
      task = tasks.next();
      if (task.done === true) break;
    }
  }
  return placements;
}

function place(
  taskId: TaskId,
  load: NodeLoad,
  { index, group }: { index: NodeIndex; group: Pick<TaskGroup, "kind" | "demand"> },
): Placement {
  const { kind, demand } = group;
  const nodeId = load.node.id;
  const generics = load.chooseGenerics(demand.generics);
  load.reserve(demand, generics);
  index.countTask(load, kind, 1);
  return generics === undefined ? { taskId, nodeId } : { taskId, nodeId, generics };
}

/** Preferred nodes are tried in the first round, and avoided ones in the last. */
function* rounds({ avoided, nodes, preferred }: TaskGroup): Iterable<NodePredicate> {
  const isTried = (node: Node): boolean => hasNetworkFault(node) === (nodes === "faulty");
  if (preferred !== undefined && preferred.size > 0)
    yield ({ node }) => isTried(node) && preferred.has(node.id) && !avoided.has(node.id);
  yield ({ node }) => isTried(node) && !avoided.has(node.id);
  if (avoided.size > 0) yield ({ node }) => isTried(node) && avoided.has(node.id);
}

function candidatesFor(index: NodeIndex, search: CandidateSearch): Candidates {
  const byServiceAlone = search.demand.spreadOver.length === 0 && search.strategy === "spread";
  return byServiceAlone ? new SpreadByService(index, search) : new SpreadByLabels(index, search);
}

/** Tasks that are each bound to a node. */
export interface BoundGroup {
  readonly kind: TaskKind;
  readonly demand: Demand;
  readonly tasks: readonly Task[];
}

/** Places at most `limit` tasks whose node accepts them. */
export function placeBoundTasks(index: NodeIndex, group: BoundGroup, limit: number): Placement[] {
  const { demand } = group;
  const { serviceId } = group.kind;
  const placements: Placement[] = [];
  for (const { id: taskId, nodeId } of group.tasks) {
    if (placements.length >= limit) break;
    const load = nodeId && index.get(nodeId);
    if (!load || !accepts(load, demand, serviceId)) continue;
    placements.push(place(taskId, load, { index, group }));
  }
  return placements;
}

function accepts(load: NodeLoad, demand: Demand, service: ServiceId): boolean {
  return classAccepts(load, demand, service) && nodeAccepts(load, demand, service);
}
