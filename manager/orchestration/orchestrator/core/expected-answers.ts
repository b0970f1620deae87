/**
 * Decides which answers a new task is compared with before it becomes ready. An answer is the HTTP
 * status that a task gave to a request for one of its routes.
 *
 * Only the tasks that bring a new version are compared. Restarts and rollbacks are not, because they
 * must succeed even while the service's database is down and every version answers with errors.
 */
import { compareRevisions } from "../../../../shared/model/revision.js";
import { isRouted, routeAddress, routesOf } from "../../../../shared/model/route.js";
import type { RouteAnswer } from "../../../../shared/model/route-answers.js";
import type { Service } from "../../../../shared/model/service.js";
import { READY } from "../../../../shared/model/settings/table/ready.js";
import { stackOf } from "../../../../shared/model/stack.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";

type Answers = readonly RouteAnswer[] | undefined;

/**
 * @param number the revision of the new task
 * @param predecessor the task that the new task replaces
 * @returns undefined if the new task is not compared
 */
export function expectedAnswersOf(
  view: StoreView,
  service: Service | undefined,
  number: number,
  predecessor: Task | undefined,
): Answers {
  if (service === undefined || !isRouted(service.frame)) return undefined;
  const revision = view.revision(service.id, number);
  if (revision === undefined || revision.rollbackOf !== undefined) return undefined;
  if (READY.read(revision.template.ContainerSpec?.Labels).compare === "off") return undefined;
  const runningDeployment = findRecord(view, "deployment", stackOf(service));
  // The rollback of a stack may return to a revision, or a service, that is no longer stored.
  if (runningDeployment?.facts.release.RollbackOf !== undefined) return undefined;
  if (number === 1)
    return runningDeployment && answersOfMovingRoutes(view, service, runningDeployment.key);

  // Revisions that differ only in their placement are the same version.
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

/** What a task of the service has answered at one of its routes. */
export function answerOfService(
  view: StoreView,
  name: string,
  address: string,
): RouteAnswer | undefined {
  const service = view.serviceByName(name);
  const tasks = service === undefined ? [] : view.tasksOfService(service.id);
  return tasks
    .flatMap(({ status }) => status.answers ?? [])
    .find((answer) => answer.address === address);
}

/**
 * A deployment may create a service that takes over the routes of another service, as after a rename
 * in the Compose file. The new service is then compared with the routes' present owners.
 */
function answersOfMovingRoutes(view: StoreView, { frame }: Service, stack: string): Answers {
  const addresses = routesOf(frame).map(routeAddress);
  const { owners = [] } = findRecord(view, "route-owners", stack)?.facts ?? {};
  const answers = owners
    .filter(({ address, service }) => addresses.includes(address) && service !== frame.Name)
    .map(({ address, service }) => answerOfService(view, service, address))
    .filter((answer) => answer !== undefined);
  return answers.length > 0 ? answers : undefined;
}

/**
 * The answers that a task which has never run was expected to give. With stop-first, the former
 * tasks are gone, and only their successors know what they answered.
 */
function unmetAnswers(task: Task): Answers {
  return task.ranAtMs === undefined ? task.expectedAnswers : undefined;
}
