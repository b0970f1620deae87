/** The failed task that explains the present state of a service. */
import { isUpdatePaused, type Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import { groupBySlot, type Slot } from "../../orchestrator/core/slot.js";
import { isRollback } from "../../orchestrator/core/updater/update-settings.js";

/** A task that has run for this long is not taken for the next one to crash. */
const RECOVERED_MS = 60_000;

/** A shell reports a signal as 128 plus its number on Linux. */
const SIGNALS: Readonly<Record<number, string>> = {
  129: "SIGHUP",
  130: "SIGINT",
  131: "SIGQUIT",
  132: "SIGILL",
  133: "SIGTRAP",
  134: "SIGABRT",
  135: "SIGBUS",
  136: "SIGFPE",
  137: "SIGKILL",
  139: "SIGSEGV",
  141: "SIGPIPE",
  143: "SIGTERM",
  159: "SIGSYS",
};

export function signalOf(exitCode: number | undefined): string | undefined {
  return exitCode === undefined ? undefined : SIGNALS[exitCode];
}

export function lastFailure(context: ServiceContext): Task | undefined {
  const { service, time, view } = context;
  const run = service.schedule?.runs.findLast(({ state }) => state !== "skipped");
  if (run !== undefined) {
    const tasks = run.state === "completed" ? [] : view.tasksOfService(service.id);
    return latest(tasks.filter((task) => task.run === run.number && hasFailed(task)));
  }
  const hasRecovered = ({ active }: Slot): boolean =>
    !isUpdatePaused(service.update) &&
    active.some(
      ({ ranAtMs = Infinity, status: { state } }) =>
        state === "complete" || (state === "running" && time.atMs - ranAtMs >= RECOVERED_MS),
    );
  const failed = groupBySlot(view.tasksOfService(service.id))
    .filter((slot) => !hasRecovered(slot))
    .flatMap(({ active, past }) => [...past, ...active])
    .filter((task) => hasFailed(task) && context.isCurrent(task));
  return latest(failed) ?? rollbackCause(context);
}

/**
 * Whether the last update was rolled back automatically. Only a user's rollback keeps the abandoned
 * spec as the previous one.
 */
export function wasRolledBack({ previous, update }: Service): boolean {
  return isRollback(update) && previous === undefined;
}

/** The failed task that caused an automatic rollback, if the history still has it. */
export function rollbackCause(context: ServiceContext): Task | undefined {
  const { service, view } = context;
  if (!wasRolledBack(service)) return undefined;
  const tasks = view.tasksOfService(service.id);
  return latest(tasks.filter((task) => hasFailed(task) && !context.isCurrent(task)));
}

export function hasFailed({ status: { state } }: Task): boolean {
  return state === "failed" || state === "rejected";
}

function latest(tasks: readonly Task[]): Task | undefined {
  return tasks.toSorted((a, b) => b.revision - a.revision || b.updatedAtMs - a.updatedAtMs)[0];
}
