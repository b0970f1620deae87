/**
 * Finds the task that a user means where Docker expects a container: by slot (`web.1`, or
 * `agent.host1` for a global service), by the task's id, or by its container's name or id.
 */
import { ClusterError, NotFoundError } from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { slotName, taskName } from "../../../orchestration/explain/core/task-name.js";
import {
  groupBySlot,
  latestTask,
  type Slot,
} from "../../../orchestration/orchestrator/core/slot.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * Shorter beginnings of ids are left to the host's engine: `db` is the name of an image or a network,
 * not the beginning of a task's random id.
 */
const PREFIX_LENGTH_MIN = 8;
/** Named in the message about an ambiguous reference. */
const MATCHES_SHOWN = 10;

/** Empty if no task is meant; several if the reference is ambiguous. */
export function findContainerTasks(view: StoreView, reference: string): readonly Task[] {
  // Docker shows the names of containers with a slash.
  const name = reference.replace(/^\//, "");
  const exact = view.task(name as TaskId) ?? taskOfContainerName(view, name);
  if (exact !== undefined) return [exact];
  const ofSlots = tasksOfSlotName(view, name);
  if (ofSlots.length > 0 || name.length < PREFIX_LENGTH_MIN) return ofSlots;
  return view
    .tasks()
    .filter(
      ({ id, status }) =>
        id.startsWith(name) || status.container?.containerId.startsWith(name) === true,
    );
}

/** @throws NotFoundError; MalformedRequestError with the tasks that may be meant */
export function onlyTask(view: StoreView, reference: string, tasks: readonly Task[]): Task {
  const [first, ...others] = tasks;
  if (first === undefined) throw new NotFoundError("task", reference);
  if (others.length === 0) return first;
  const shown = tasks.slice(0, MATCHES_SHOWN).map((task) => describeTask(view, task));
  const more = tasks.length > MATCHES_SHOWN ? `, and ${tasks.length - MATCHES_SHOWN} more` : "";
  throw new MalformedRequestError(`${reference} is ambiguous: ${shown.join(", ")}${more}`);
}

/** `web.1.ID on host2` */
function describeTask(view: StoreView, task: Task): string {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  const where = node === undefined ? "" : ` on ${nodeHostname(node)}`;
  return `${taskName(view, task)}.${task.id}${where}`;
}

/** The name of a container ends with the task's id. */
function taskOfContainerName(view: StoreView, name: string): Task | undefined {
  const task = view.task(name.slice(name.lastIndexOf(".") + 1) as TaskId);
  const service = task && view.service(task.serviceId);
  const isNamed = service === undefined || name.startsWith(`${serviceName(service.frame)}.`);
  return isNamed ? task : undefined;
}

function tasksOfSlotName(view: StoreView, name: string): readonly Task[] {
  // Service names have no dots; hostnames may.
  const service = view.serviceByName(name.slice(0, Math.max(0, name.indexOf("."))));
  if (service === undefined) return [];
  return groupBySlot(view.tasksOfService(service.id))
    .filter(({ key }) => slotName(view, service.id, key) === name)
    .map(newestWithContainer)
    .filter((task) => task !== undefined);
}

/** During an update the new task may not have started yet. */
function newestWithContainer(slot: Slot): Task | undefined {
  const isRunning = ({ status }: Task): boolean => status.state === "running";
  return slot.active.findLast(isRunning) ?? latestTask(slot) ?? slot.removing.at(-1);
}

/** A task that has no container yet, or none any more. */
export class NoContainerError extends ClusterError {
  readonly code = "not-found";

  constructor(view: StoreView, task: Task) {
    const { error, state } = task.status;
    const reason = error === undefined || error === "" ? "" : `: ${error}`;
    super(`task ${taskName(view, task)} has no container, its state is ${state}${reason}`);
  }
}
