/**
 * Checks the tasks in the store: a slot has one active task, or two during a
 * replacement; states only go forward; a task never changes its node; and no task is deleted while
 * it may still run.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import type { Service } from "../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import type { Check, CheckContext } from "./check-context.js";
import { slotName } from "./check-context.js";

/** Repeated here on purpose, independently of the code under test. */
const STATE_ORDER = [
  "new",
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
  "remove",
  "orphaned",
];
const FIRST_TERMINAL = STATE_ORDER.indexOf("complete");
const DESIRED_ORDER = ["ready", "running", "complete", "shutdown", "remove"];

export class SlotCheck implements Check {
  readonly #context: CheckContext;

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.type !== "task") continue;
      const { before, after } = event;
      if (before !== undefined && after !== undefined) this.#checkOrder(before, after);
      if (before === undefined && after !== undefined) this.#checkActiveTasks(after);
      if (before !== undefined && after === undefined) this.#checkDeleted(before);
    }
  }

  #checkOrder(before: Task, after: Task): void {
    const [from, to] = [
      STATE_ORDER.indexOf(before.status.state),
      STATE_ORDER.indexOf(after.status.state),
    ];
    const isFinal = from >= FIRST_TERMINAL && after.status.state !== "orphaned" && from !== to;
    if (to < from || isFinal) {
      const detail = `task ${after.id} went from ${before.status.state} to ${after.status.state}`;
      this.#context.reportViolation("observed states only go forward", detail);
    }
    if (DESIRED_ORDER.indexOf(after.desired) < DESIRED_ORDER.indexOf(before.desired)) {
      const detail = `task ${after.id} went from ${before.desired} to ${after.desired}`;
      this.#context.reportViolation("desired states only go forward", detail);
    }
    if (before.nodeId !== undefined && before.nodeId !== after.nodeId) {
      const detail = `task ${after.id} went from ${before.nodeId} to ${after.nodeId ?? "nowhere"}`;
      this.#context.reportViolation("a task never moves", detail);
    }
  }

  #checkActiveTasks(made: Task): void {
    const { view } = this.#context;
    const others = view
      .tasksOfService(made.serviceId)
      .filter(({ id, desired }) => id !== made.id && shouldRun(desired))
      .filter((other) => slotName(other) === slotName(made));
    const service = view.service(made.serviceId);
    if (others.length === 0 || service === undefined || !shouldRun(made.desired)) return;
    const moves = [made, ...others].some(({ relieves }) => relieves !== undefined);
    const waits = made.desired === "ready" && made.replaces === others[0]?.id;
    if (others.length === 1 && (moves || waits || maySucceedStartFirst(service))) return;
    const detail = `${slotName(made)} has ${made.id} beside ${others.map(({ id }) => id).join()}`;
    this.#context.reportViolation("a slot has one task, or two start-first", detail);
  }

  #checkDeleted(task: Task): void {
    if (isTerminal(task.status.state) || !isPlaced(task)) return;
    if (this.#context.view.node(task.nodeId!) === undefined) return;
    const detail = `task ${task.id} is forgotten, and ${task.status.state} on ${task.nodeId ?? ""}`;
    this.#context.reportViolation("no task is deleted while it may run", detail);
  }
}

function maySucceedStartFirst({ frame }: Service): boolean {
  const { UpdateConfig: update, RollbackConfig: rollback } = frame;
  return update?.Order === "start-first" || rollback?.Order === "start-first";
}
