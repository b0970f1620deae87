/** Which tasks a reader of logs has asked for, and which of them have a log. */
import type { NodeId, ServiceId, TaskId } from "../../../../../shared/model/ids.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import type { EarlierSelection } from "../../../../../shared/model/task-log.js";
import { isTerminal, observedRank } from "../../../../../shared/model/task-state.js";
import { NO_SLOT } from "../../../../store/core/slot-index.js";
import type { StoreView } from "../../../../store/core/view.js";

export type LogSelection =
  | {
      readonly kind: "service";
      readonly serviceId: ServiceId;
      /** Selects only the tasks in the slot of this task, or on its node for a global service. */
      readonly replica?: Pick<Task, "nodeId" | "slot">;
      /**
       * Also selects the tasks that the store has forgotten, and those of former services of this
       * name.
       */
      readonly includesEarlier?: boolean;
    }
  | { readonly kind: "task"; readonly taskId: TaskId }
  /** A service or a task that only the hosts remember. */
  | { readonly kind: "forgotten"; readonly reference: string };

interface NodeSearch {
  readonly taskIds: TaskId[];
  readonly earlier?: EarlierSelection;
}

interface ReadingPlan {
  /** What each node is asked for first. These lines are merged by time. */
  readonly searches: ReadonlyMap<NodeId, NodeSearch>;
  readonly followed: readonly Task[];
}

export function planReading(
  view: StoreView,
  selection: LogSelection,
  { follow }: { readonly follow: boolean },
): ReadingPlan {
  const searches = earlierSearches(view, selection);
  const followed: Task[] = [];
  for (const task of selectedTasks(view, selection)) {
    const { nodeId } = task;
    if (nodeId === undefined || !hasLog(task)) continue;
    if (follow && view.node(nodeId)?.status.state === "down") {
      // A reader that follows reports the node as down, and waits for it.
      searches.delete(nodeId);
      followed.push(task);
    } else if (follow && !isTerminal(task.status.state)) {
      followed.push(task);
    } else {
      const search: NodeSearch = searches.get(nodeId) ?? { taskIds: [] };
      search.taskIds.push(task.id);
      searches.set(nodeId, search);
    }
  }
  return { searches, followed };
}

/** The store does not know where forgotten tasks ran, so every node is asked. */
function earlierSearches(view: StoreView, selection: LogSelection): Map<NodeId, NodeSearch> {
  const reference = earlierReference(view, selection);
  if (reference === undefined) return new Map();
  const replica = selection.kind === "service" ? selection.replica : undefined;
  const earlier = { reference, ...(replica && { slot: replica.slot }) };
  const nodes = view.nodes().filter(({ id }) => replica?.slot !== NO_SLOT || id === replica.nodeId);
  return new Map(nodes.map(({ id }) => [id, { taskIds: [], earlier }]));
}

function earlierReference(view: StoreView, selection: LogSelection): string | undefined {
  if (selection.kind === "forgotten") return selection.reference;
  if (selection.kind === "task" || selection.includesEarlier !== true) return undefined;
  const service = view.service(selection.serviceId);
  return service === undefined ? selection.serviceId : serviceName(service.frame);
}

function selectedTasks(view: StoreView, selection: LogSelection): readonly Task[] {
  if (selection.kind === "forgotten") return [];
  if (selection.kind === "service")
    return view.tasksOfService(selection.serviceId).filter((task) => isSelected(task, selection));
  const task = view.task(selection.taskId);
  return task === undefined ? [] : [task];
}

export function isSelected(task: Task, selection: LogSelection): boolean {
  if (selection.kind === "forgotten") return false;
  if (selection.kind === "task") return task.id === selection.taskId;
  const { replica, serviceId } = selection;
  if (task.serviceId !== serviceId) return false;
  if (replica === undefined) return true;
  return replica.slot === NO_SLOT ? task.nodeId === replica.nodeId : task.slot === replica.slot;
}

/**
 * Whether the task has started, or is about to: a task with a health check writes before it runs.
 */
export function hasLog({ nodeId, status: { state } }: Task): boolean {
  return (
    nodeId !== undefined && state !== "rejected" && observedRank(state) >= observedRank("starting")
  );
}

/** Whether none of the tasks can write any more, and no other task can be selected later. */
export function isComplete(view: StoreView, selection: LogSelection): boolean {
  if (selection.kind === "service" && view.service(selection.serviceId) !== undefined) return false;
  return selectedTasks(view, selection).every(({ status }) => isTerminal(status.state));
}
