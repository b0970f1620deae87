/**
 * The tasks that are sent to a node: all that are assigned to it, until they are removed from the
 * store. This includes ended ones, because the agent removes the containers of unassigned tasks,
 * and with them their history and logs.
 */
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { Revision } from "../../../shared/model/revision.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import type { Task } from "../../../shared/model/task.js";
import { observedRank } from "../../../shared/model/task-state.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";

/** An orphaned task is not sent, so that its node removes what is left of it. */
export function isAssignedTo(task: Task, nodeId: NodeId): boolean {
  const { state } = task.status;
  return (
    task.nodeId === nodeId &&
    observedRank(state) >= observedRank("assigned") &&
    state !== "orphaned"
  );
}

export function assignedTasks(view: StoreView, nodeId: NodeId): readonly Task[] {
  return view.tasksOfNode(nodeId).filter((task) => isAssignedTo(task, nodeId));
}

/**
 * The node and task that must be sent because of this event, if any. Status changes are not sent,
 * because agents report them: only new, removed and changed desired states are.
 */
export function affectedNode(event: StoreEvent): { nodeId: NodeId; taskId: TaskId } | undefined {
  if (event.type !== "task") return undefined;
  const { before, after } = event;
  // A task never moves to another node, so either side is correct.
  const task = after ?? before;
  const nodeId = task?.nodeId;
  if (task === undefined || nodeId === undefined) return undefined;
  const wasAssigned = before !== undefined && isAssignedTo(before, nodeId);
  const isAssigned = after !== undefined && isAssignedTo(after, nodeId);
  if (!wasAssigned && !isAssigned) return undefined;
  if (wasAssigned && isAssigned && before.desired === after.desired) return undefined;
  return { nodeId, taskId: task.id };
}

/** The templates that a session has sent, by service and revision. */
export class SentTemplates {
  readonly #labels = new Map<string, string>();

  /**
   * The templates of `tasks` that the session has not sent yet, or only with outdated service
   * labels.
   */
  missing(view: StoreView, tasks: readonly Task[]): TaskTemplate[] {
    const templates: TaskTemplate[] = [];
    for (const task of tasks) {
      const revision = view.revision(task.serviceId, task.revision);
      // The store keeps a revision as long as it has tasks.
      if (revision === undefined) continue;
      const { key, labels, template } = sharedTemplate(
        revision,
        view.service(task.serviceId)?.frame,
      );
      if (this.#labels.get(key) === labels) continue;
      this.#labels.set(key, labels);
      templates.push(template);
    }
    return templates;
  }

  clear(): void {
    this.#labels.clear();
  }
}

interface SharedTemplate {
  readonly frame: Service["frame"] | undefined;
  readonly key: string;
  readonly labels: string;
  readonly template: TaskTemplate;
}

/**
 * All sessions share the templates. Otherwise each session would keep its own key and labels for
 * every service on its node.
 */
const shared = new WeakMap<Revision, SharedTemplate>();

function sharedTemplate(revision: Revision, frame: Service["frame"] | undefined): SharedTemplate {
  const known = shared.get(revision);
  if (known !== undefined && known.frame === frame) return known;
  const template = templateOf(revision, frame);
  const key = `${revision.serviceId}/${revision.number}`;
  const made = { frame, key, labels: canonicalText(template.serviceLabels), template };
  shared.set(revision, made);
  return made;
}

/**
 * @param frame undefined for a removed service, whose tasks can only be stopped and need no name
 */
function templateOf(revision: Revision, frame: Service["frame"] | undefined): TaskTemplate {
  const { number, serviceId } = revision;
  return {
    serviceId,
    revision: number,
    serviceName: frame === undefined ? serviceId : serviceName(frame),
    serviceLabels: frame?.Labels ?? {},
    template: revision.template,
    ...(revision.hostPorts && { hostPorts: revision.hostPorts }),
    ...(revision.routePorts && { routePorts: revision.routePorts }),
    ...(revision.readyForwarding && { readyForwarding: revision.readyForwarding }),
  };
}
