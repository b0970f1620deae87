/** What a drain of some nodes would move and interrupt, and why it would not end. */
import type {
  DrainedService,
  DrainedTask,
  DrainPlan,
  DrainPlanRequest,
} from "../../../../shared/docker-api/maintenance.js";
import { isRestoredCopy, outlastsDrain } from "../../../../shared/model/backup.js";
import { isDnsChallenge } from "../../../../shared/model/dns-challenge.js";
import { isDown, type Node } from "../../../../shared/model/node.js";
import { primaryOf } from "../../../../shared/model/primary.js";
import { isGlobal, isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import { SimulatedState } from "../../../orchestration/explain/core/simulated-state.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import { minimumViolations } from "../../../orchestration/orchestrator/core/availability.js";
import type { OrchestrationFeature } from "../../../orchestration/orchestrator/core/orchestration-feature.js";
import type { PlanTime } from "../../../orchestration/orchestrator/core/service-context.js";
import { slotKey, tasksOfSlot } from "../../../orchestration/orchestrator/core/slot.js";
import { mountedCopies } from "../../../scheduling/volumes/core/model/anonymous-volumes.js";
import { copyState } from "../../../store/core/copy-state.js";
import { Head } from "../../../store/core/head.js";
import type { StoreView } from "../../../store/core/view.js";
import { drainedStandbys, lateStandbys } from "./drained-standbys.js";
import { drainedVolumes } from "./drained-volumes.js";
import { dryRunDrain, readySlots } from "./dry-run-drain.js";

/**
 * Yields wherever the caller may pause. `view` may change after the first step.
 * @throws NotFoundError, AmbiguousError
 */
export function* predictDrain(
  view: StoreView,
  request: DrainPlanRequest,
  time: PlanTime,
  features: readonly OrchestrationFeature[],
): Generator<undefined, DrainPlan> {
  const before = yield* copyState(view);
  const nodes = [...new Set(request.Nodes.map((reference) => findNode(before, reference)))];
  const leaving = leavingTasks(before, nodes);
  const services = servicesOf(before, leaving);
  const { carried, members, moves, refusals, unconfirmed } = drainedVolumes(before, nodes, request);
  const standbys = drainedStandbys(before, nodes);
  const simulation = new SimulatedState(new Head(before), time, features);
  const { view: after } = simulation;
  const lasting = services
    .filter(({ frame }) => !isJob(frame) && !isRestoredCopy(frame))
    .map(({ id }) => id);
  const interrupted = yield* dryRunDrain(simulation, nodes, lasting, request);

  // The dry run has no moves, so the tasks that a switch would stop still run in it.
  const isSwitched = (task: Task): boolean =>
    (standbys.switched.has(task.id) || (standbys.refusals.has(task.id) && carried.has(task.id))) &&
    (request.IgnoreMinAvailable === true || minimumViolations(after, [task]).length === 0);
  const Services = services.map((service): DrainedService => {
    const { frame, id } = service;
    const own = leaving.filter(({ serviceId }) => serviceId === id);
    const Tasks = own.map((task): DrainedTask => {
      const Name = taskName(before, task);
      const fate = fateOf(after, service, task);
      const isCarried = fate.Outcome === "waits" && carried.has(task.id);
      return isCarried || (isSwitched(task) && ["waits", "blocks"].includes(fate.Outcome))
        ? { Name, ...moveOf(before, task) }
        : { Name, ...fate };
    });
    const working = readySlots(before, id);
    const following = own
      .filter((task) => carried.has(task.id) || isSwitched(task))
      .map(slotKey)
      .filter((slot) => working.has(slot));
    const After = new Set([...readySlots(after, id), ...following]).size;
    const switching = own.filter(isSwitched).map(slotKey);
    const isInterrupted =
      interrupted.has(id) ||
      (working.size > 0 && [...working].every((slot) => switching.includes(slot)));
    const primaryId = primaryOf(before, id)?.id;
    return {
      ID: id,
      Name: serviceName(frame),
      Tasks,
      After,
      HasPrimary: own.some((task) => task.id === primaryId),
      ...(isInterrupted && { Interruption: After === 0 ? "lasting" : "brief" }),
    };
  });
  const blocked = leaving.filter(
    (task) =>
      lasting.includes(task.serviceId) && isActive(after.task(task.id)) && !isSwitched(task),
  );
  const obstacles = blocked.map((task) => obstacleOf(after, task, standbys.refusals.get(task.id)));
  return {
    Services,
    Moves: moves,
    Switches: standbys.switches,
    LateStandbys: lateStandbys(before),
    Members: members,
    UnconfirmedMembers: unconfirmed,
    Obstacles: [...refusals, ...obstacles],
  };
}

function leavingTasks(view: StoreView, nodes: readonly Node[]): Task[] {
  return nodes
    .filter((node) => !isDown(node))
    .flatMap((node) => view.tasksOfNode(node.id))
    .filter((task) => isPlaced(task) && isActive(task));
}

/** Skep's own jobs are left out, because they end by themselves, or are tried again. */
function servicesOf(view: StoreView, tasks: readonly Task[]): Service[] {
  return [...new Set(tasks.map(({ serviceId }) => view.service(serviceId)))]
    .filter((service) => service !== undefined)
    .filter(({ frame }) => !outlastsDrain(frame) && !isDnsChallenge(frame))
    .sort((a, b) => (serviceName(a.frame) < serviceName(b.frame) ? -1 : 1));
}

function fateOf(after: StoreView, service: Service, task: Task): Omit<DrainedTask, "Name"> {
  if (isJob(service.frame)) return { Outcome: "aborts" };
  if (isRestoredCopy(service.frame)) return { Outcome: "stops", Reason: "it is a restored copy" };
  if (isActive(after.task(task.id))) return { Outcome: "blocks" };
  if (isGlobal(service)) return { Outcome: "ends" };
  const next = successorOf(after, task);
  if (next === undefined) return { Outcome: "stops" };
  if (isPlaced(next)) return moveOf(after, task);
  return { Outcome: "waits", Reason: next.status.error ?? next.status.message };
}

function moveOf(view: StoreView, task: Task): Omit<DrainedTask, "Name"> {
  const losses = mountedCopies(view, task)
    .filter(({ Untouched }) => Untouched !== true)
    .map(({ Target }) => `its anonymous volume at ${Target} stays behind`);
  return { Outcome: "moves", ...(losses.length > 0 && { Reason: losses.join(", ") }) };
}

/** @param refusal why the task's volumes cannot move to their standby */
function obstacleOf(after: StoreView, task: Task, refusal: string | undefined): string {
  const [name, [minimum]] = [taskName(after, task), minimumViolations(after, [task])];
  if (minimum !== undefined)
    return `${name} cannot stop: ${minimum}\nWait for tasks that are starting, repair or add one on another node, or give --ignore-min-available.`;
  if (refusal !== undefined)
    return `${name} runs until its volumes have moved to their standby, but ${refusal}\nMake room for it, or give --deadline.`;
  const reason = successorOf(after, task)?.status.error ?? "it may not become ready";
  return `${name} stops only once its replacement runs: ${reason}\nMake room for it, or give --deadline.`;
}

function successorOf(view: StoreView, task: Task): Task | undefined {
  return tasksOfSlot(view, task.serviceId, slotKey(task)).find(
    (other) => other.id !== task.id && isActive(other),
  );
}

function isActive(task: Task | undefined): boolean {
  return task !== undefined && shouldRun(task.desired) && !isTerminal(task.status.state);
}
