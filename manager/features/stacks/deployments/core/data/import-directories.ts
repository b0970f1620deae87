/**
 * The stage that copies a directory of a host into new volumes. It stops the services of the directory, and the rollout
 * starts them with the volumes. The directory is never changed, so an early end only has to start them again.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import type {
  ImportedDirectory,
  PlannedImport,
} from "../../../../../../shared/docker-api/deployment.js";
import { AlreadyExistsError } from "../../../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { isDown } from "../../../../../../shared/model/node.js";
import { isScheduled } from "../../../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import { fail, firstStep } from "../../../../../leader/operations/core/step.js";
import type { StoreView } from "../../../../../store/core/view.js";
import {
  type DeploymentStep,
  failAndKeep,
  nextStage,
  serviceRows,
  showRows,
  type StageInput,
  waitAtMost,
} from "../deployment-step.js";
import { liveTasksOf, untilStopped } from "../live-tasks.js";
import { stagedServices } from "../stage.js";

/** After an election, a node must connect to the new leader, and remove the copy that the former leader has begun. */
const TRIES_MAX = 30;
const RETRY_MS = 2 * SECOND_MS;
const REPORT_LIMIT_MS = MINUTE_MS;

export function planImportStage(input: StageInput, planned: PlannedImport): DeploymentStep {
  const { plan, state, view } = input;
  const users = planned.Services.map((name) => view.serviceByName(name)).filter(
    (service) => service !== undefined,
  );
  const node = view.node(planned.NodeID as NodeId);
  if (node === undefined || isDown(node)) return failForHost(`node ${planned.Hostname} is down`);
  if (state.stopped === undefined) return stop(input, users);
  const tasks = users.flatMap(({ id }) => liveTasksOf(view, id));
  const started = users.find((user) => hasWantedTask(view, user));
  if (started !== undefined)
    fail(`${serviceName(started.frame)} has started a task, which may change the directory`);
  const waiting =
    untilStopped(input, tasks, "the tasks of the directory") ??
    firstStep(planned.Directories, (directory) => copy(input, planned, directory));
  if (waiting !== undefined) return waiting;
  // A schedule does not wait for the turn of its job, and its next run must not write to the directory.
  const scheduled = users.filter(({ frame }) => isScheduled(frame)).map(({ frame }) => frame.Name);
  const sharers = stagedServices(plan.stages).filter(({ name }) => scheduled.includes(name));
  const rows = planned.Directories.map(({ Path, Volume }) => ({
    Name: Volume,
    Text: `copied from ${Path}`,
  }));
  return nextStage(input, { data: { sharers }, rows });
}

/** @returns undefined unless services have been stopped for a copy that is not finished */
export function restartOnDirectory({ plan, state }: StageInput): DeploymentStep | undefined {
  const { stopped: names = [] } = state;
  if (plan.stages[state.stage]?.kind !== "import-directories" || names.length === 0)
    return undefined;
  return {
    kind: "change",
    name: "restart",
    action: { kind: "restart-services", names },
    state: { stopped: [] },
  };
}

/** The lines for the message of a deployment that ends during the copy. Skep removes no volume by itself. */
export function describeUnusedImports({ plan, state, view }: StageInput): string[] {
  const stage = plan.stages[state.stage];
  if (stage?.kind !== "import-directories") return [];
  const copied = stage.Directories.filter(({ Volume }) => isReported(view, stage, Volume));
  return [
    "The directory is unchanged, and its services go on with it.",
    ...copied.map(({ Volume }) => `Remove the unused copy with \`skep volume rm ${Volume}\`.`),
  ];
}

/** A job is not cut off, so the services run until it has ended. */
function stop(input: StageInput, users: readonly Service[]): DeploymentStep {
  const running = users.filter((user) => hasWantedTask(input.view, user));
  const job = running.find(({ frame }) => isJob(frame) || isScheduled(frame));
  if (job !== undefined) {
    const name = serviceName(job.frame);
    return (
      waitAtMost(input, `until the running job ${name} has ended`, input.state.timeoutMs) ??
      fail(`the job ${name} is still running, and may change the directory`)
    );
  }
  const names = running.map(({ frame }) => serviceName(frame));
  const action = { kind: "stop-services", names } as const;
  return { kind: "change", name: "stop", action, state: { stopped: names } };
}

/** @returns undefined once the node reports the volume, which it does only for a whole copy */
function copy(
  input: StageInput,
  planned: PlannedImport,
  directory: ImportedDirectory,
): DeploymentStep | undefined {
  const { nowMs, operation, results, view } = input;
  const { Path: path, Volume: volume } = directory;
  if (isReported(view, planned, volume)) return undefined;
  const name = `import ${volume}`;
  const result = results.get(name);
  if (result !== undefined) {
    const { endedMs, error, tries } = result;
    if (error === undefined)
      return (
        waitAtMost(input, `until ${volume} is reported`, REPORT_LIMIT_MS) ??
        fail(`node ${planned.Hostname} has not reported the volume ${volume}`)
      );
    const isPassing = error.isUnavailable || error.cause instanceof AlreadyExistsError;
    const message = `${path} could not be copied: ${error.message}`;
    if (!isPassing) fail(message);
    if (tries >= TRIES_MAX) return failForHost(message);
    const pauseMs = endedMs + RETRY_MS - nowMs;
    if (pauseMs > 0) return { kind: "wait", name: "pause", wakeInMs: pauseMs };
  }
  const effect = { kind: "import", nodeId: planned.NodeID as NodeId, directory } as const;
  const others = serviceRows(operation).filter(({ Name }) => Name !== volume);
  const rows = [...others, { Name: volume, Text: `copying ${path}` }];
  return showRows(input, rows) ?? { kind: "effect", name, effect };
}

function failForHost(message: string): DeploymentStep {
  return failAndKeep(message, "a host is the cause, and no service has changed");
}

/** A task that waits for its restart is wanted too. */
function hasWantedTask(view: StoreView, { frame, id }: Service): boolean {
  const tasks =
    isJob(frame) || isScheduled(frame) ? liveTasksOf(view, id) : view.tasksOfService(id);
  return tasks.some(({ desired }) => shouldRun(desired));
}

function isReported(view: StoreView, { NodeID }: PlannedImport, volume: string): boolean {
  return view.node(NodeID as NodeId)?.description?.Volumes?.[volume] !== undefined;
}
