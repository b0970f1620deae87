/** Finds the tasks that a deployment must wait for: running migrations, and removed tasks that still write. */
import { MINUTE_MS, NS_PER_MS } from "../../../../../shared/core/time.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { writtenSources } from "../../../../../shared/model/hand-overs.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { isJob, type Service } from "../../../../../shared/model/service.js";
import { shortName } from "../../../../../shared/model/stack.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import { fail } from "../../../../leader/operations/core/step.js";
import { withReleasedDependents } from "../../../../orchestration/orchestrator/core/job-dependencies.js";
import type { StoreView } from "../../../../store/core/view.js";
import { presentLifetime } from "../../releases/core/migrations.js";
import { type DeploymentStep, type StageInput, waitAtMost } from "./deployment-step.js";

/** A stop may take this much longer than its grace period: for requests under way, and until a silent node is down. */
const STOP_MARGIN_MS = 5 * MINUTE_MS;

export function liveTasksOf(view: StoreView, serviceId: string): Task[] {
  return view.tasksOfService(serviceId as ServiceId).filter(({ nodeId, status }) => {
    const node = nodeId && view.node(nodeId);
    return node !== undefined && node.status.state !== "down" && !isTerminal(status.state);
  });
}

/** Lists the tasks of removed or stopped services that still write to these volumes and folders. An earlier command may have removed them. */
export function formerWriters(view: StoreView, sources: readonly string[]): Task[] {
  const isStopped = (service: Service | undefined): boolean =>
    service === undefined || service.frame.Mode?.Replicated?.Replicas === 0;
  return view
    .servicesWithTasks()
    .filter((id) => isStopped(view.service(id)))
    .flatMap((id) => liveTasksOf(view, id))
    .filter((task) =>
      writtenSources(templateOf(view, task)).some((source) => sources.includes(source)),
    );
}

/**
 * @param which the words for these tasks in messages
 * @returns undefined once the tasks have stopped
 */
export function untilStopped(
  input: StageInput,
  tasks: readonly Task[],
  which: string,
): DeploymentStep | undefined {
  if (tasks.length === 0) return undefined;
  const graceNs = tasks.reduce(
    (longest, task) =>
      Math.max(longest, templateOf(input.view, task)?.ContainerSpec?.StopGracePeriod ?? 0),
    0,
  );
  return (
    waitAtMost(input, `until ${which} have stopped`, graceNs / NS_PER_MS + STOP_MARGIN_MS) ??
    fail(`${which} do not stop: deploy again once they have`)
  );
}

/**
 * A change of a service would cut off its own run if it is a job, and the run of each job that depends on it.
 * @returns undefined if no such job runs
 */
export function untilMigrated(input: StageInput, name: string): DeploymentStep | undefined {
  const { operation, state, view } = input;
  const migration = withReleasedDependents(view, operation.Subject, name).find((job) =>
    isRunningJob(view, job),
  );
  if (migration === undefined) return undefined;
  const reason = `until the running job ${shortName(operation.Subject, migration)} has ended`;
  return (
    waitAtMost(input, reason, state.timeoutMs) ??
    fail(
      `the job ${migration} is still running, and a deployment does not cut it off: wait for it, or end it with \`skep service rm ${migration}\``,
    )
  );
}

export function isRunningJob(view: StoreView, name: string): boolean {
  const service = view.serviceByName(name);
  if (service === undefined || presentLifetime(view, service) !== "once") return false;
  // A server may have `restart: "no"` too, but none of its tasks has completed.
  const hasEnded = view
    .tasksOfService(service.id)
    .some(({ status }) => status.state === "complete");
  if (!isJob(service.frame) && !hasEnded) return false;
  // A task can have its node, and still wait for that node to accept tasks.
  return liveTasksOf(view, service.id)
    .filter(isPlaced)
    .some(({ desired }) => desired === "complete" || desired === "running");
}

function templateOf(view: StoreView, { revision, serviceId }: Task): TaskSpec | undefined {
  return view.revision(serviceId, revision)?.template;
}
