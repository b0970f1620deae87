/**
 * Counts the progress of a service's tasks by service mode, and builds the rows of the progress
 * display.
 */
import type { Service } from "../../docker-api/service-spec.js";
import type { Task, TaskState } from "../../docker-api/task.js";
import { type ProgressRow, reasonRows, reasonText, TASK_ROWS_MAX } from "./rows.js";

export interface Observation {
  readonly service: Service;
  /** Tasks of the service's current revision. */
  readonly tasks: readonly Task[];
  /** Nodes that are not down. */
  readonly liveNodes: ReadonlySet<string>;
}

export interface TaskProgress {
  readonly rows: readonly ProgressRow[];
  /** Whether all desired tasks run, or have completed for a job. */
  readonly complete: boolean;
  /** A task that failed and will not be retried: the job cannot complete. */
  readonly failedTask?: Task;
}

/** Task states in order; tasks in other states are ignored. */
const STEPS: readonly TaskState[] = [
  "new",
  "allocated",
  "pending",
  "assigned",
  "accepted",
  "preparing",
  "ready",
  "starting",
  "running",
  "complete",
  "shutdown",
  "failed",
  "rejected",
];
const STATE_WIDTH = "preparing".length;
const RUNNING_STEP = stepOf("running");
const COMPLETE_STEP = stepOf("complete");

export function countTasks(observation: Observation, direction: "forward" | "back"): TaskProgress {
  const {
    Replicated: replicated,
    ReplicatedJob: job,
    GlobalJob: globalJob,
  } = observation.service.Spec.Mode ?? {};
  if (replicated !== undefined) {
    // While an update holds, only its canaries have the current revision.
    const wanted = observation.service.UpdateStatus?.Canaries ?? replicated.Replicas ?? 1;
    return countReplicated(observation, wanted, direction);
  }
  if (job !== undefined) {
    return countReplicatedJob(observation, job.TotalCompletions ?? 1, job.MaxConcurrent ?? 1);
  }
  return globalJob === undefined
    ? countGlobal(observation, direction)
    : countGlobalJob(observation);
}

function countReplicated(
  observation: Observation,
  replicas: number,
  direction: "forward" | "back",
): TaskProgress {
  const slots = [...newestBy((task) => task.Slot ?? 0, onLiveNodes(observation))]
    .toSorted(([a], [b]) => a - b)
    .map(([, task]) => task);
  const running = slots.filter(isRunning).length;
  const shown = replicas > TASK_ROWS_MAX ? [] : slots.filter(isWanted).slice(0, replicas);
  return {
    rows: [
      overall(running, replicas, direction),
      ...numberedRows(shown, replicas),
      ...(replicas > TASK_ROWS_MAX ? reasonRows(reasonsIn(slots)) : []),
    ],
    complete: running === replicas,
  };
}

/** One row per slot, including those without a task yet. */
function numberedRows(tasks: readonly Task[], total: number): ProgressRow[] {
  if (total > TASK_ROWS_MAX) return [];
  return Array.from({ length: total }, (_, index) => {
    const task = tasks[index];
    const id = `${index + 1}/${total}`;
    return task === undefined ? { id, text: "" } : taskRow(id, task, RUNNING_STEP);
  });
}

/**
 * A global service is complete even without tasks, because it may have no eligible node. The
 * monitor period covers their creation.
 */
function countGlobal(observation: Observation, direction: "forward" | "back"): TaskProgress {
  const tasks = [...newestBy((task) => task.NodeID ?? "", onLiveNodes(observation)).values()]
    .filter(isNeeded)
    .toSorted(byNodeId);
  // The nodes that an update has not reached yet have no task here.
  const { State: update = "" } = observation.service.UpdateStatus ?? {};
  const isUpdating = update === "updating" || update === "rollback_started";
  const running = tasks.filter(isRunning).length;
  return {
    rows: [overall(running, tasks.length, direction), ...nodeRows(tasks, RUNNING_STEP)],
    complete: running === tasks.length && !isUpdating,
  };
}

/** Returns false if the task's node is drained, or no longer meets the constraints. */
function isNeeded({ DesiredState: desired, Status: { State: state } }: Task): boolean {
  return stepOf(desired) <= COMPLETE_STEP || ["complete", "failed", "rejected"].includes(state);
}

function countReplicatedJob(
  observation: Observation,
  total: number,
  concurrent: number,
): TaskProgress {
  const tasks = ofThisRun(observation);
  const slots = new Map(earliestBy((task) => task.Slot ?? 0, tasks));
  // A task on a lost node stays `running`, also after its replacement has completed.
  for (const task of tasks.filter(isComplete)) slots.set(task.Slot ?? 0, task);
  const completed = [...slots.values()].filter(isComplete).length;
  const active = [...slots.values()].filter((task) => stepOf(task.Status.State) < COMPLETE_STEP);
  const numbered = Array.from({ length: total > TASK_ROWS_MAX ? 0 : total }, (_, slot) => {
    const id = `${slot + 1}/${total}`;
    const task = slots.get(slot);
    return task === undefined ? { id, text: "" } : taskRow(id, task, COMPLETE_STEP);
  });
  return {
    rows: [
      jobProgress(completed, total),
      {
        id: "active tasks",
        text: `${active.length} out of ${Math.min(total - completed, concurrent)} tasks`,
      },
      ...numbered,
      ...(total > TASK_ROWS_MAX ? reasonRows(reasonsIn(active)) : []),
    ],
    complete: completed === total,
    ...(completed < total ? finalFailureOf(tasks, total, slots.size) : {}),
  };
}

/** A job is finished when every slot had a task and none will be retried. */
function finalFailureOf(
  run: readonly Task[],
  slotsWanted: number,
  slotsFilled: number,
): Pick<TaskProgress, "failedTask"> {
  const isFinished =
    slotsFilled >= slotsWanted && run.every((task) => isComplete(task) || isSettled(task));
  const failedTask = isFinished ? run.find((task) => !isComplete(task)) : undefined;
  return failedTask === undefined ? {} : { failedTask };
}

/** The task has ended, and the orchestrator has decided on its replacement. */
function isSettled({ Status: { State: state }, DesiredState: desired }: Task): boolean {
  return stepOf(state) > COMPLETE_STEP && stepOf(desired) > COMPLETE_STEP;
}

function countGlobalJob(observation: Observation): TaskProgress {
  const run = ofThisRun(observation);
  const byNode = earliestBy((task) => task.NodeID ?? "", run);
  const tasks = [...byNode.values()].toSorted(byNodeId);
  const completed = tasks.filter(isComplete).length;
  return {
    rows: [jobProgress(completed, tasks.length), ...nodeRows(tasks, COMPLETE_STEP)],
    complete: completed === tasks.length,
    ...(completed < tasks.length ? finalFailureOf(run, tasks.length, tasks.length) : {}),
  };
}

/** The tasks that should serve, and fail their readiness check. */
export function unreadyTasks(observation: Observation): Task[] {
  return onLiveNodes(observation).filter(
    (task) => isWanted(task) && task.Status.NotReady !== undefined,
  );
}

function overall(running: number, desired: number, direction: "forward" | "back"): ProgressRow {
  const prefix = direction === "back" ? "rolling back update: " : "";
  return { id: "overall progress", text: `${prefix}${running} out of ${desired} tasks` };
}

function jobProgress(completed: number, total: number): ProgressRow {
  return {
    id: "job progress",
    text: `${String(completed).padStart(String(total).length)} out of ${total} complete`,
    done: { steps: completed, of: total },
  };
}

function nodeRows(tasks: readonly Task[], lastStep: number): ProgressRow[] {
  if (tasks.length > TASK_ROWS_MAX) return reasonRows(reasonsIn(tasks));
  return tasks.map((task) => taskRow((task.NodeID ?? "").slice(0, 12), task, lastStep));
}

/** Shows the error of a task, if any, instead of its state. */
function taskRow(id: string, task: Task, lastStep: number): ProgressRow {
  const { State: state, Err: reason = "" } = task.Status;
  if (reason !== "") return { id, text: reasonText(reason) };
  const done = { steps: stepOf(state), of: lastStep };
  return { id, text: state.padEnd(STATE_WIDTH), done };
}

/**
 * One task per key: the one with the earliest desired state (the new task of a restart), then with
 * the earliest observed state.
 */
function newestBy<K>(keyOf: (task: Task) => K, tasks: readonly Task[]): Map<K, Task> {
  return chosenBy(
    keyOf,
    tasks,
    (a, b) =>
      stepOf(a.DesiredState) - stepOf(b.DesiredState) ||
      stepOf(a.Status.State) - stepOf(b.Status.State),
  );
}

function earliestBy<K>(keyOf: (task: Task) => K, tasks: readonly Task[]): Map<K, Task> {
  return chosenBy(keyOf, tasks, (a, b) => stepOf(a.Status.State) - stepOf(b.Status.State));
}

function chosenBy<K>(
  keyOf: (task: Task) => K,
  tasks: readonly Task[],
  compare: (a: Task, b: Task) => number,
): Map<K, Task> {
  const chosen = new Map<K, Task>();
  for (const task of tasks) {
    if (stepOf(task.DesiredState) === 0 || stepOf(task.Status.State) === 0) continue;
    const known = chosen.get(keyOf(task));
    if (known === undefined || compare(task, known) < 0) chosen.set(keyOf(task), task);
  }
  return chosen;
}

/** Tasks on nodes that are down do not count, although they may still run. */
function onLiveNodes({ tasks, liveNodes }: Observation): Task[] {
  return tasks.filter(({ NodeID: id = "" }) => id === "" || liveNodes.has(id));
}

/** A job can be run again while tasks of earlier runs still exist. */
function ofThisRun({ service, tasks }: Observation): Task[] {
  const run = service.JobStatus?.JobIteration.Index ?? 0;
  return tasks.filter(({ JobIteration: iteration }) => (iteration?.Index ?? 0) === run);
}

function reasonsIn(tasks: readonly Task[]): string[] {
  return tasks.map(({ Status: status }) => status.Err ?? "").filter((reason) => reason !== "");
}

function isWanted(task: Task): boolean {
  return stepOf(task.DesiredState) <= RUNNING_STEP;
}

function isRunning(task: Task): boolean {
  return isWanted(task) && task.Status.State === "running" && task.Status.NotReady === undefined;
}

function isComplete(task: Task): boolean {
  return task.Status.State === "complete";
}

function byNodeId(a: Task, b: Task): number {
  return (a.NodeID ?? "") < (b.NodeID ?? "") ? -1 : 1;
}

/** Starts at 1; 0 for a state that is not in `STEPS`. */
function stepOf(state: TaskState): number {
  return STEPS.indexOf(state) + 1;
}
