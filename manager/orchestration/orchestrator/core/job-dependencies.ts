/**
 * A deployment may change a database between two attempts of a failing migration. The next attempt then waits
 * for that update, which would otherwise stop the database under it.
 */
import { canaryRevision } from "../../../../shared/model/canary.js";
import { compareRevisions } from "../../../../shared/model/revision.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { withReleasedDependents } from "../../../releases/core/read-releases.js";
import { servicesOf } from "../../../releases/core/stack-content.js";
import type { StoreView } from "../../../store/core/view.js";
import { isUpdatePaused } from "./updater/update-settings.js";

export function awaitsDependency(view: StoreView, job: Service): boolean {
  const stack = job.frame.Labels?.[STACK_LABEL];
  if (stack === undefined || !isJob(job.frame) || job.schedule !== undefined) return false;
  // An update that began before the job may need the job's result to become ready.
  const changedLater = servicesOf(view, stack).filter(({ version }) => version > job.version);
  return changedLater
    .filter((service) => hasTasksToReplace(view, service))
    .flatMap(({ frame }) => withReleasedDependents(view, stack, serviceName(frame)))
    .includes(serviceName(job.frame));
}

function hasTasksToReplace(view: StoreView, service: Service): boolean {
  const { id, revision, update } = service;
  if (isUpdatePaused(update) || canaryRevision(service) !== undefined) return false;
  const wanted = view.revision(id, revision);
  return view
    .tasksOfService(id)
    .filter((task) => task.status.state === "running" && task.revision !== revision)
    .filter(({ nodeId }) => nodeId !== undefined && view.node(nodeId)?.status.state !== "down")
    .some((task) => compareRevisions(view.revision(id, task.revision), wanted) === "container");
}
