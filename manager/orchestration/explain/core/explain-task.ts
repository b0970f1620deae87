/** Explains one task: why it was created, its current state, and what comes next in its slot. */
import type { Service } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { slotKey, tasksOfSlot } from "../../orchestrator/core/slot.js";
import { dryRun, type DryRunResult } from "./dry-run.js";
import type { PlacementExplanation } from "./explain-placement.js";
import { contextFor, type ExplainContext } from "./explain-service.js";
import { SimulatedState } from "./simulated-state.js";
import { summarizeTask } from "./summarize-task.js";
import { taskTimeline, type TimelineEntry, timelineWithoutService } from "./task-timeline.js";
import { explainTaskPlacement } from "./waiting-tasks.js";

export interface TaskExplanation {
  readonly task: Task;
  readonly timeline: readonly TimelineEntry[];
  readonly summary: string;
  /** Set if no node accepts the task. */
  readonly placement?: PlacementExplanation;
  /** The steps that concern the task's slot. */
  readonly dryRun: DryRunResult;
  /** The task that replaces or replaced this one, if any. */
  readonly successor?: Task;
}

/** @param service the task's service; undefined if it was removed */
export function explainTask(
  explainContext: ExplainContext,
  service: Service | undefined,
  task: Task,
): TaskExplanation {
  if (service === undefined) {
    const summary = `${task.status.state}; its service was removed`;
    return {
      task,
      timeline: timelineWithoutService(task),
      summary,
      dryRun: { steps: [], outlook: "rest" },
    };
  }
  const simulation = new SimulatedState(
    explainContext.copyState(),
    explainContext.time,
    explainContext.features,
  );
  const context = contextFor(simulation, service, explainContext.observations);
  const key = slotKey(task);
  const placement = isUnplaced(task) ? explainTaskPlacement(simulation, task).placement : undefined;
  const next = successorOf(simulation.view, task);
  const explained = {
    task,
    timeline: taskTimeline(task, context),
    summary: summarizeTask(task, context, explainContext.observations),
  };
  // The dry run changes `simulation`, so it comes last.
  const { steps, ...result } = dryRun(simulation, service.id, explainContext.observations);
  const slotSteps = steps.map((step) => ({
    ...step,
    actions: step.actions.filter(({ slot }) => slot === key),
  }));
  const ownSteps = slotSteps.filter(({ actions }) => actions.length > 0);
  return {
    ...explained,
    ...(placement !== undefined && placement.eligible.length === 0 ? { placement } : {}),
    dryRun: {
      steps: ownSteps,
      outlook: result.outlook,
      // The steps of a slot may wait for the task of another slot.
      awaited:
        result.awaited?.filter((other) => ownSteps.length > 0 || slotKey(other) === key) ?? [],
    },
    ...(next === undefined ? {} : { successor: next }),
  };
}

function isUnplaced(task: Task): boolean {
  return shouldRun(task.desired) && !isPlaced(task) && !isTerminal(task.status.state);
}

function successorOf(view: StoreView, task: Task): Task | undefined {
  if (shouldRun(task.desired)) return undefined;
  return tasksOfSlot(view, task.serviceId, slotKey(task))
    .filter(({ createdAtMs, id }) => id !== task.id && createdAtMs >= task.createdAtMs)
    .sort((a, b) => a.createdAtMs - b.createdAtMs || a.version - b.version)[0];
}
