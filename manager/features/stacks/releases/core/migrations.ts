/** Distinguishes migrations from servers. While they run, only their specs differ. */
import type { Release, ReleasedService } from "../../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { isMigration } from "../../../../../shared/model/migration.js";
import { isRouted } from "../../../../../shared/model/route.js";
import { isScheduled } from "../../../../../shared/model/schedule.js";
import { isJob, type Service } from "../../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import { mayRunOnce } from "../../../../orchestration/orchestrator/core/runs-once.js";
import { isOnDownNode } from "../../../../store/core/task-counts.js";
import type { StoreView } from "../../../../store/core/view.js";
import { releaseRecords } from "../../../../store/records/core/read-releases.js";

/** The lifetime is `unknown` for a service that restarts on failure, as both servers and migrations commonly do. */
type Lifetime = "once" | "repeated" | "unknown";

export function lifetimeOf(spec: ServiceSpec): Lifetime {
  if (isScheduled(spec)) return "repeated";
  if (isJob(spec)) return "once";
  const { Condition = "any" } = spec.TaskTemplate?.RestartPolicy ?? {};
  const { Ports = [] } = spec.EndpointSpec ?? {};
  if (Condition === "any" || Ports.length > 0 || isRouted(spec)) return "repeated";
  return Condition === "none" ? "once" : "unknown";
}

export function presentLifetime(view: StoreView, { frame, id, revision }: Service): Lifetime {
  if (mayRunOnce(view, id)) return "unknown";
  return lifetimeOf({ ...frame, TaskTemplate: view.revision(id, revision)?.template ?? {} });
}

export function runsOnce(view: StoreView, service: Service): boolean {
  const lifetime = presentLifetime(view, service);
  return lifetime === "once" || (lifetime === "unknown" && hasCompleted(view, service));
}

export function hasCompleted(view: StoreView, { id }: Service): boolean {
  const tasks = view.tasksOfService(id);
  const newest = tasks.reduce((highest, { revision }) => Math.max(highest, revision), 0);
  return (
    tasks.every((task) => isTerminal(task.status.state) || isLeftBehind(view, task)) &&
    tasks.some(({ revision, status }) => revision === newest && status.state === "complete")
  );
}

/** A replaced task on a lost host gets no last state until that host returns. */
function isLeftBehind(view: StoreView, task: Task): boolean {
  return !shouldRun(task.desired) && isOnDownNode(view, task);
}

/** Whether the job got a run at this time or later, and no task of that run has had a host yet. */
export function waitsToMigrate(view: StoreView, service: Service, sinceMs: number): boolean {
  if (!isMigration(service)) return false;
  const tasks = view
    .tasksOfService(service.id)
    .filter(({ revision }) => revision === service.revision);
  const isWaiting = (task: Task): boolean => task.createdAtMs >= sinceMs && !isPlaced(task);
  return tasks.length > 0 && tasks.every(isWaiting);
}

/** Whether the service is a migration whose present run has been given to a host. */
export function mayHaveMigrated(view: StoreView, name: string): boolean {
  const service = view.serviceByName(name);
  return service !== undefined && isMigration(service) && !waitsToMigrate(view, service, 0);
}

/** A rollback to the release removes such a job. Otherwise it would migrate the data under the former version. */
export function isUnstartedMigration(view: StoreView, service: Service, target: Release): boolean {
  return waitsToMigrate(view, service, Date.parse(target.EndedAt ?? target.StartedAt));
}

/**
 * Names the migrations that were deployed after a release, also those that have failed or were removed since.
 * It leaves out a run that has not started, that was cancelled before, or whose changes a restore has taken back.
 * @param present the services that the stack has now
 */
export function migrationsSince(
  view: StoreView,
  target: Release,
  present: readonly ReleasedService[],
): string[] {
  const later = releaseRecords(view, target.Stack)
    .map(({ facts }) => facts)
    .filter(({ release }) => release.Number > target.Number);
  const awaited = later
    .flatMap(({ release }) => release.Source?.Services ?? [])
    .flatMap(({ DependsOn }) => DependsOn)
    .filter(({ Condition }) => Condition === "service_completed_successfully")
    .map(({ Name }) => Name);
  const isInTarget = ({ Digest, Revision }: ReleasedService): boolean =>
    target.Services.some((service) => service.Digest === Digest && service.Revision === Revision);
  const isUnstarted = ({ Name, Revision }: ReleasedService): boolean => {
    const service = view.serviceByName(Name);
    return service?.revision === Revision && isUnstartedMigration(view, service, target);
  };
  const restoredAt = later.findLastIndex(
    ({ release }) => release.HasRestoredData === true && release.RollbackOf === target.Number,
  );
  const released = later
    .slice(Math.max(0, restoredAt))
    .flatMap(({ cancelledMigrations = [], release }) =>
      release.Services.filter(({ Name }) => !cancelledMigrations.includes(Name)),
    );
  const names = [...released, ...present]
    .filter(({ Name, RunsOnce }) => RunsOnce === true || awaited.includes(Name))
    .filter((service) => !isInTarget(service) && !isUnstarted(service))
    .map(({ Name }) => Name);
  return [...new Set(names)].sort();
}
