/**
 * Measures how long tasks take from the decision that they should run until they run. Runs on the
 * leader: a task that was decided on in an earlier term is not counted.
 */
import type { Histogram } from "prom-client";

import { whenAborted } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Measurements } from "../../../shared/metrics/measurements.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Activity, LoopContext } from "../../leader/loops/loop.js";
import type { StoreWatcher } from "../../store/store-access.js";

interface TaskStartMeterOptions extends LoopContext {
  readonly measurements: Measurements | undefined;
}

/** A manager without measurements has no meter. */
export function taskStartMeters({ clock, measurements, store }: TaskStartMeterOptions): Activity[] {
  return measurements ? [new TaskStartMeter(store, measurements.taskStarts, clock)] : [];
}

export class TaskStartMeter implements Activity {
  readonly name = "task start meter";
  readonly #store: StoreWatcher;
  readonly #starts: Histogram;
  readonly #clock: Clock;

  constructor(store: StoreWatcher, starts: Histogram, clock: Clock) {
    this.#store = store;
    this.#starts = starts;
    this.#clock = clock;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    /** When the tasks that do not run yet were decided on. */
    const decidedAtMs = new Map<TaskId, number>();
    const watch = this.#store.watch(({ events }) => {
      for (const event of events) {
        if (event.type === "task") this.#observe(decidedAtMs, event);
      }
    });
    await whenAborted(signal);
    watch.close();
  }

  #observe(
    decidedAtMs: Map<TaskId, number>,
    { before, after }: { readonly before?: Task; readonly after?: Task },
  ): void {
    if (after === undefined) {
      if (before !== undefined) decidedAtMs.delete(before.id);
      return;
    }
    if (isDue(after) && (before === undefined || !isDue(before)))
      decidedAtMs.set(after.id, this.#clock.nowMs());
    const sinceMs = decidedAtMs.get(after.id);
    if (sinceMs === undefined) return;
    if (after.status.state === "running")
      this.#starts.observe((this.#clock.nowMs() - sinceMs) / SECOND_MS);
    else if (isDue(after)) return;
    decidedAtMs.delete(after.id);
  }
}

/** While its restart delay lasts, a task is only prepared. */
function isDue({ desired, status }: Task): boolean {
  return shouldRun(desired) && desired !== "ready" && !isTerminal(status.state);
}
