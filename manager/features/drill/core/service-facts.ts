/** What a drill needs to know of each service before any loss. */
import type { Release } from "../../../../shared/docker-api/release.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { isAvailable, minAvailable } from "../../../../shared/model/availability.js";
import { isBackupHelper } from "../../../../shared/model/backup.js";
import { isDnsChallenge } from "../../../../shared/model/dns-challenge.js";
import { isKeepalived } from "../../../../shared/model/floating-address.js";
import { isOneOff } from "../../../../shared/model/one-off.js";
import { hasPrimaryCheck, primaryOf } from "../../../../shared/model/primary.js";
import { isRouter } from "../../../../shared/model/router.js";
import { isScheduled } from "../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { stackOf } from "../../../../shared/model/stack.js";
import type { Task } from "../../../../shared/model/task.js";
import { slotKey } from "../../../orchestration/orchestrator/core/slot.js";
import type { StoreView } from "../../../store/core/view.js";
import { allReleases } from "../../../store/records/core/read-releases.js";
import { hasCompleted, presentLifetime } from "../../stacks/releases/core/migrations.js";
import { type ContainerStarts, startMsOf } from "./start-time.js";

export interface ServiceFacts {
  readonly service: Service;
  readonly name: string;
  /** The name of the service's stack, which is empty outside of stacks. For Skep's own services, the list is empty. */
  readonly stacks: string[];
  readonly template: TaskSpec;
  /** The service should have a ready task all the time, unlike a job. */
  readonly isLasting: boolean;
  /** The service's minimum of ready tasks, or 0 if it declares none. */
  readonly minimum: number;
  readonly ready: readonly Task[];
  readonly primary: Task | undefined;
  /** The time that a task takes until it is ready. It is undefined if no start is on record. */
  readonly startMs: number | undefined;
  readonly dependsOn: readonly string[];
}

/** The generator yields wherever the caller may pause. */
export function* gatherFacts(
  view: StoreView,
  starts: ContainerStarts,
): Generator<undefined, ServiceFacts[]> {
  const dependencies = dependenciesOf(view);
  const all: ServiceFacts[] = [];
  for (const service of view.services().filter(isDrilled)) {
    const { frame, id, revision } = service;
    const name = serviceName(frame);
    const tasks = view.tasksOfService(id);
    const template = view.revision(id, revision)?.template ?? {};
    all.push({
      service,
      name,
      stacks: stacksOf(service),
      template,
      isLasting: isLasting(view, service),
      minimum: minAvailable(frame),
      ready: readyTasks(view, tasks),
      primary: hasPrimaryCheck(template) ? primaryOf(view, id) : undefined,
      startMs: startMsOf(view, service, starts),
      dependsOn: dependencies.get(name) ?? [],
    });
    yield;
  }
  return all;
}

export function isLasting(view: StoreView, service: Service): boolean {
  const { frame, id } = service;
  const isDone = presentLifetime(view, service) !== "repeated" && hasCompleted(view, service);
  const isWanted = (frame.Mode?.Replicated?.Replicas ?? view.tasksOfService(id).length) > 0;
  return isWanted && !isDone && !isJob(frame) && !isScheduled(frame);
}

/** A drill leaves out temporary services. A helper fails with its operation, which is tried again. */
export function isDrilled({ frame }: Service): boolean {
  return !isBackupHelper(frame) && !isOneOff(frame) && !isDnsChallenge(frame);
}

export function stacksOf(service: Service): string[] {
  return isRouter(service.frame) || isKeepalived(service.frame) ? [] : [stackOf(service)];
}

/** A slot counts once, with the newer task while one replaces another. */
function readyTasks(view: StoreView, tasks: readonly Task[]): Task[] {
  const ready = tasks
    .filter((task) => isAvailable(task, task.nodeId && view.node(task.nodeId)))
    .sort((a, b) => a.version - b.version);
  return [...new Map(ready.map((task) => [slotKey(task), task])).values()];
}

/** Reads each service's `depends_on` from the newest release that has the service. Jobs that must have completed are left out. */
function dependenciesOf(view: StoreView): ReadonlyMap<string, readonly string[]> {
  const oldestFirst = (a: Release, b: Release): number => a.Number - b.Number;
  return new Map(
    allReleases(view)
      .sort(oldestFirst)
      .flatMap(({ Source }) => Source?.Services ?? [])
      .map(({ DependsOn, Name }) => [
        Name,
        DependsOn.filter(({ Condition }) => Condition !== "service_completed_successfully").map(
          (dependency) => dependency.Name,
        ),
      ]),
  );
}
