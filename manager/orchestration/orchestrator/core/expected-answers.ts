/**
 * Decides which answers a new task is compared with before it becomes ready. Only the tasks that bring a
 * new version are compared. A repair or an undo must also succeed while the service's database is down.
 */
import { compareRevisions } from "../../../../shared/model/revision.js";
import { isRouted } from "../../../../shared/model/route.js";
import type { RouteAnswer } from "../../../../shared/model/route-answers.js";
import type { Service } from "../../../../shared/model/service.js";
import { READY } from "../../../../shared/model/settings/table/ready.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";

type Answers = readonly RouteAnswer[] | undefined;

/**
 * @param number the revision of the new task
 * @param predecessor the task that it replaces
 */
export function expectedAnswersOf(
  view: StoreView,
  service: Service | undefined,
  number: number,
  predecessor: Task | undefined,
): Answers {
  if (service === undefined || number === 1 || !isRouted(service.frame)) return undefined;
  const revision = view.revision(service.id, number);
  if (revision === undefined || revision.rollbackOf !== undefined) return undefined;
  if (READY.read(revision.template.ContainerSpec?.Labels).compare === "off") return undefined;

  const isFormerVersion = (task: Task): boolean =>
    task.revision < number &&
    compareRevisions(view.revision(service.id, task.revision), revision) === "container";
  if (predecessor !== undefined && !isFormerVersion(predecessor)) return unmetAnswers(predecessor);
  if (predecessor?.status.answers !== undefined) return predecessor.status.answers;

  // A canary or an added replica has no predecessor, and a task that has crashed has no answers.
  let unmet: Answers;
  for (const task of view.tasksOfService(service.id)) {
    if (!shouldRun(task.desired) || task.revision > number) continue;
    if (task.status.answers !== undefined && isFormerVersion(task)) return task.status.answers;
    unmet ??= unmetAnswers(task);
  }
  return unmet;
}

/** With stop-first, the former tasks are gone, and only their successors know what they answered. */
function unmetAnswers(task: Task): Answers {
  return task.ranAtMs === undefined ? task.expectedAnswers : undefined;
}
