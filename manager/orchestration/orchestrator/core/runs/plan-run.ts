/** Plans one run as an ordinary job that has only the tasks of this run. */
import type { ReplicatedJob } from "../../../../../shared/docker-api/service-spec.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { CRONJOB_LABELS, type Run } from "../../../../../shared/model/schedule.js";
import { isGlobal, type Service } from "../../../../../shared/model/service.js";
import { isHeldBack, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import { volumePlace } from "../../../../scheduling/volumes/core/volume-node.js";
import type { Action } from "../action.js";
import { planGlobalJobSlots, planReplicatedJobSlots } from "../job.js";
import { isLostWithNode } from "../node-eligibility.js";
import { fillSlots, type Repair, repairSlot } from "../repair-slot.js";
import type { ServiceContext } from "../service-context.js";
import { groupBySlot, hasStopped, latestTask, slotKey } from "../slot.js";
import { failed, isRunning } from "./run-state.js";

export interface RunPlan {
  readonly repairs: readonly Repair[];
  /** The run with its result, if nothing of it runs or will run. */
  readonly ended?: Run;
}

/** Whether a task of the run waits for the end of an operation on its volumes. */
export function isRunStopped(run: Run, { service, view }: ServiceContext): boolean {
  const waits = (task: Task): boolean =>
    task.run === run.number &&
    waitsForVolumes(task) &&
    volumePlace(view, service, slotKey(task), task.revision).wait?.for === "backup";
  return isRunning(run) && view.tasksOfService(service.id).some(waits);
}

/** Whether the plan starts a task that has waited for its volumes. */
export function endsWait({ repairs }: RunPlan, { service, view }: ServiceContext): boolean {
  return repairs
    .flatMap(({ actions }) => actions)
    .some((action) => {
      if (action.kind !== "start-task" && action.kind !== "replace-task") return false;
      const task = view.task(action.taskId);
      if (task === undefined || !waitsForVolumes(task)) return false;
      return volumePlace(view, service, slotKey(task), task.revision).wait === undefined;
    });
}

function waitsForVolumes(task: Task): boolean {
  return isHeldBack(task) || (task.holdId !== undefined && task.desired === "ready");
}

/** @param runs all runs of the service */
export function planRun(run: Run, runs: readonly Run[], serviceContext: ServiceContext): RunPlan {
  const { service, time, view } = serviceContext;
  const all = view.tasksOfService(service.id);
  const tasks = all.filter((task) => task.run === run.number);
  // An update of the service takes effect with the next run.
  const context = serviceContext.ofRun(tasks[0]?.revision ?? service.revision);
  // A task waits until the tasks of ended runs have stopped, as it does for earlier tasks of its
  // slot.
  const running = new Set(runs.filter(isRunning).map(({ number }) => number));
  const stopping = all.filter((task) => !running.has(task.run ?? 0) && !hasStopped(task));
  const slots = groupBySlot([
    ...tasks,
    ...stopping.map((task): Task => ({ ...task, desired: "remove" })),
  ]);
  const plan = isGlobal(service)
    ? planGlobalJobSlots(view.nodes(), slots, context)
    : planReplicatedJobSlots(sizeOf(service), slots, context);
  const fills = fillSlots({ plan, context }).map((action): Action => ({
    ...action,
    task: { ...action.task, run: run.number },
  }));
  const repairs = [
    { actions: [...plan.actions, ...fills] },
    ...plan.kept.map((slot) => repairSlot(slot, context)),
  ].filter(({ actions, wakeInMs }: Repair) => actions.length > 0 || wakeInMs !== undefined);
  const latest = slots.map(latestTask).filter((task) => task !== undefined);
  if (repairs.length > 0 || isUnfinished(latest, context)) return { repairs };
  const message = failureOf(latest, context);
  const ended: Run =
    message === undefined
      ? { ...run, state: "completed", endedAtMs: time.atMs }
      : failed(run, message, time.atMs);
  return { repairs, ended };
}

/**
 * swarm-cronjob keeps a replicated service at 0 replicas, and has a label for the size of a run.
 */
function sizeOf({ frame: { Labels = {}, Mode } }: Service): ReplicatedJob {
  const replicas = Number(Labels[CRONJOB_LABELS.replicas]) || 1;
  return Mode?.ReplicatedJob ?? { MaxConcurrent: replicas, TotalCompletions: replicas };
}

/** A global run does not wait for nodes that are down, but for those that may be reconnecting. */
function isUnfinished(latest: readonly Task[], context: ServiceContext): boolean {
  const { service, view } = context;
  const open = latest.filter(({ status }) => !isTerminal(status.state));
  if (!isGlobal(service))
    return open.some((task) => task.desired !== "shutdown" || !isLostWithNode(view, task));
  const used = new Set(latest.map(({ nodeId }) => nodeId));
  const undecided = view.nodes().filter(({ status }) => !["ready", "down"].includes(status.state));
  return (
    open.some((task) => !isLostWithNode(view, task)) ||
    undecided.some((node) => !used.has(node.id) && context.acceptsNode(node))
  );
}

/** A task's message can be long, and the service stores a message for each run. */
const MESSAGE_LENGTH_MAX = 300;

function failureOf(latest: readonly Task[], { service, view }: ServiceContext): string | undefined {
  if (latest.length === 0 && isGlobal(service)) return "no node is eligible";
  const task = latest.find(({ status }) => status.state !== "complete");
  if (task === undefined) return undefined;
  const { error, state } = task.status;
  const node = task.nodeId && view.node(task.nodeId);
  const name = node === undefined ? "its node" : nodeHostname(node);
  if (!isTerminal(state)) return `${name} is down`;
  return `${error ?? `task: ${state}`} on ${name}`.slice(0, MESSAGE_LENGTH_MAX);
}
