/**
 * A deployment may change a database between two attempts of a failing migration. The next attempt then waits
 * for that update, which would otherwise stop the database under it.
 */
import { canaryRevision } from "../../../../shared/model/canary.js";
import { compareRevisions } from "../../../../shared/model/revision.js";
import {
  isJob,
  isUpdatePaused,
  type Service,
  serviceName,
} from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords } from "../../../store/records/core/read-records.js";

export function awaitsDependency(view: StoreView, job: Service): boolean {
  const stack = job.frame.Labels?.[STACK_LABEL];
  if (stack === undefined || !isJob(job.frame) || job.schedule !== undefined) return false;
  // An update that began before the job may need the job's result to become ready.
  const changedLater = view
    .services()
    .filter(({ frame, version }) => version > job.version && frame.Labels?.[STACK_LABEL] === stack);
  return changedLater
    .filter((service) => hasTasksToReplace(view, service))
    .flatMap(({ frame }) => withReleasedDependents(view, stack, serviceName(frame)))
    .includes(serviceName(job.frame));
}

/** The service, and the services whose `depends_on` leads to it. Any stored release may have started a job that still runs. */
export function withReleasedDependents(view: StoreView, stack: string, name: string): string[] {
  const services = listRecords(view, "release")
    .filter(({ facts }) => facts.release.Stack === stack)
    .flatMap(({ facts }) => facts.release.Source?.Services ?? []);
  const names = new Set([name]);
  // The services of a release are in start order, so one pass finds the indirect dependents too.
  for (const { DependsOn, Name } of services)
    if (DependsOn.some((dependency) => names.has(dependency.Name))) names.add(Name);
  return [...names];
}

function hasTasksToReplace(view: StoreView, service: Service): boolean {
  const { id, revision, update } = service;
  if (isUpdatePaused(update)) return false;
  if (canaryRevision(service) !== undefined) return false;
  const wanted = view.revision(id, revision);
  return view
    .tasksOfService(id)
    .filter((task) => task.status.state === "running" && task.revision !== revision)
    .filter(({ nodeId }) => nodeId !== undefined && view.node(nodeId)?.status.state !== "down")
    .some((task) => compareRevisions(view.revision(id, task.revision), wanted) === "container");
}
