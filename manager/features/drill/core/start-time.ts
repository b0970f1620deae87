/**
 * How long a task of a service takes to start. The state has only the time from a task's creation, which includes any wait
 * for a node, a predecessor or a restart delay. So the shortest start counts, and its engine is asked about a long one.
 */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";

/** A shorter start cannot hide a wait that is worth a request to an engine. */
const LONG_START_MS = 10 * SECOND_MS;

/** When the engines have started the containers of tasks, by the clocks of their hosts. */
export type ContainerStarts = ReadonlyMap<TaskId, number>;

/** @returns undefined if no start is on record */
export function startMsOf(
  view: StoreView,
  service: Service,
  starts: ContainerStarts = new Map(),
): number | undefined {
  const times = startedTasks(view, service)
    .map(({ createdAtMs, id, ranAtMs = -Infinity }) => {
      const startedAtMs = starts.get(id) ?? Infinity;
      return ranAtMs - (startedAtMs <= ranAtMs ? startedAtMs : createdAtMs);
    })
    .filter((durationMs) => durationMs >= 0);
  return times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b));
}

/** The task whose engine the drill asks, if the service's start seems long. */
export function taskToAskFor(view: StoreView, service: Service): Task | undefined {
  if ((startMsOf(view, service) ?? 0) <= LONG_START_MS) return undefined;
  return startedTasks(view, service).find(
    ({ nodeId, status }) =>
      status.state === "running" && (nodeId && view.node(nodeId))?.status.state === "ready",
  );
}

function startedTasks(view: StoreView, { id, revision }: Service): Task[] {
  return view
    .tasksOfService(id)
    .filter((task) => task.revision === revision && task.holdId === undefined);
}
