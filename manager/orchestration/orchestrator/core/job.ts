/**
 * Job modes: tasks that run to completion. A replicated job runs a number of completions, with
 * limited concurrency; a global job completes once on every eligible node. Each new revision is a
 * new run, which removes all tasks of earlier runs. Completed tasks of the current run stay,
 * because they count its completions.
 */
import type { ReplicatedJob } from "../../../../shared/docker-api/service-spec.js";
import type { Node } from "../../../../shared/model/node.js";
import { type Task, waitsForHold } from "../../../../shared/model/task.js";
import type { Action } from "./action.js";
import { planGlobalSlots } from "./global.js";
import type { ServiceContext } from "./service-context.js";
import { isOccupied, type Slot } from "./slot.js";
import { removeSlot, type SlotPlan, vacantNumbers } from "./slot-plan.js";

/** @param slots all slots of the service, ordered by number */
export function planReplicatedJobSlots(
  { MaxConcurrent: concurrent = 1, TotalCompletions: total = 1 }: ReplicatedJob,
  slots: readonly Slot[],
  context: ServiceContext,
): SlotPlan {
  const { run, earlier } = separateRuns(slots, context);
  const occupied = run.filter(isOccupied);
  const done = occupied.filter((slot) => isDone(slot, context));
  // After a scale-down the highest unfinished slots are removed.
  const open = occupied.filter((slot) => !isDone(slot, context));
  const kept = open.slice(0, Math.max(0, total - done.length));
  const active = kept.filter((slot) => slot.active.length > 0).length;
  const missing = total - done.length - kept.length;
  return {
    slots: run,
    vacant: vacantNumbers(occupied, Math.min(missing, concurrent - active)),
    kept,
    updatable: [],
    actions: [
      ...earlier.map(remove),
      ...needlessSuccessors(done).map(remove),
      ...open.slice(kept.length).flatMap(removeSlot),
    ],
  };
}

/** @param slots all slots of the service */
export function planGlobalJobSlots(
  nodes: readonly Node[],
  slots: readonly Slot[],
  context: ServiceContext,
): SlotPlan {
  const { run, earlier } = separateRuns(slots, context);
  const slotPlan = planGlobalSlots(nodes, run, context);
  const done = slotPlan.kept.filter((slot) => isDone(slot, context));
  const kept = slotPlan.kept.filter((slot) => !isDone(slot, context));
  const removed = [...earlier, ...needlessSuccessors(done)];
  return {
    ...slotPlan,
    kept,
    updatable: [],
    actions: [...removed.map(remove), ...slotPlan.actions],
  };
}

/** A task can complete just after a stop of its volumes has given it a successor. */
function needlessSuccessors(done: readonly Slot[]): Task[] {
  return done.flatMap((slot) => slot.active.filter(waitsForHold));
}

interface Runs {
  /** The slots of the current run; tasks of earlier runs appear as being removed. */
  readonly run: readonly Slot[];
  /** Tasks of earlier runs that have not been removed yet. */
  readonly earlier: readonly Task[];
}

function separateRuns(slots: readonly Slot[], context: ServiceContext): Runs {
  const isOfCurrentRun = (task: Task): boolean => context.isCurrent(task);
  const earlier: Task[] = [];
  const run = slots.map((slot) => {
    const { key, active, past, removing } = slot;
    const others = [...past, ...active].filter((task) => !isOfCurrentRun(task));
    if (others.length === 0) return slot;
    earlier.push(...others);
    return {
      key,
      active: active.filter(isOfCurrentRun),
      past: past.filter(isOfCurrentRun),
      removing: [...removing, ...others],
    };
  });
  return { run, earlier };
}

function isDone({ active }: Slot, context: ServiceContext): boolean {
  return active.some((task) => context.isCompleted(task));
}

function remove({ id }: Task): Action {
  return { kind: "remove-task", taskId: id };
}
