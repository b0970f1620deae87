/**
 * Prints the tasks in the format of `service ps`: one line per task, followed by the history of its
 * slot.
 *
 *     web.1      n2  running
 *      \_ web.1  n1  failed: task: non-zero exit (1)
 */
import { historyPage } from "../../cli/output/history-page.js";
import { showHistory } from "../../manager/api/services/core/show/show-history.js";
import { backOffSettings } from "../../manager/orchestration/orchestrator/core/orchestration-settings.js";
import { describeBackOff } from "../../manager/orchestration/orchestrator/core/restart.js";
import { groupBySlot, type Slot } from "../../manager/orchestration/orchestrator/core/slot.js";
import type { Task } from "../../shared/model/task.js";
import { isTerminal } from "../../shared/model/task-state.js";
import { genericEnvironment } from "../../worker/engine/core/generic-environment.js";
import type { World } from "./world.js";

/** `paused: … due to failure or early termination of task web.1` */
export function describeUpdate(world: World, name: string): string {
  const { update } = world.service(name);
  if (update === undefined) return "(no update)";
  const message = update.message.replace(/[a-z0-9]{25}/, (id) => world.taskNameOf(id));
  return `${update.state}: ${message}`;
}

/** As `skep service history` shows it. */
export function describeHistory(world: World, name: string): string {
  return historyPage(
    showHistory(world.view, world.service(name)),
    world.clock.wallMs(),
    "shown",
  ).trimEnd();
}

/** `completed: 2 tasks moved` */
export function describeRebalance(world: World, name: string): string {
  const { rebalance } = world.service(name);
  return rebalance === undefined ? "(no rebalance)" : `${rebalance.state}: ${rebalance.message}`;
}

type Row = readonly string[];

/** @param slotNames services and slots to show, `web` or `web.1`; empty: all */
export function describeWorld(world: World, slotNames: readonly string[] = []): string {
  const ids = world.view.servicesWithTasks();
  const named = ids.map((id) => ({ id, name: world.names.get(id) ?? id }));
  const rows = named
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ id, name }) =>
      groupBySlot(world.view.tasksOfService(id))
        .map((slot) => ({ slot, slotName: `${name}.${slot.key}` }))
        .filter(({ slotName }) => isShown(name, slotName, slotNames))
        .flatMap(({ slot, slotName }) => rowsOf(slot, slotName, world)),
    );
  return rows.length === 0 ? "(no tasks)" : inColumns(rows);
}

function isShown(name: string, slotName: string, slotNames: readonly string[]): boolean {
  return slotNames.length === 0 || slotNames.includes(name) || slotNames.includes(slotName);
}

function rowsOf(slot: Slot, slotName: string, world: World): Row[] {
  const others = [...slot.past, ...slot.removing].reverse();
  return [
    ...slot.active.toReversed().map((task) => rowOf(task, slotName, world)),
    ...others.map((task, i) => {
      const heads = slot.active.length === 0 && i === 0;
      return rowOf(task, heads ? slotName : ` \\_ ${slotName}`, world);
    }),
  ];
}

function rowOf(task: Task, name: string, world: World): Row {
  const template = world.view.revision(task.serviceId, task.revision)?.template;
  const backOff = describeBackOff(task, template?.RestartPolicy ?? {}, backOffSettings(world.view));
  const image = template?.ContainerSpec?.Image ?? "";
  const state = backOff === undefined ? stateOf(task) : `${task.status.state}, ${backOff}`;
  return [
    name,
    task.nodeId ?? "-",
    genericEnvironment(task.generics ?? []).join(" "),
    image,
    state,
  ];
}

function stateOf(task: Task): string {
  const { state, error } = task.status;
  const why = error === undefined || error === "" ? "" : `: ${error}`;
  return `${state}${pendingChange(task)}${why}`;
}

/** The task's desired state, if it differs from its current one. */
function pendingChange({ desired, status: { state } }: Task): string {
  if (isTerminal(state)) return "";
  switch (desired) {
    case "ready":
      return ", waits";
    case "shutdown":
      return ", stops";
    case "remove":
      return ", leaves";
    case "running":
    case "complete":
      return "";
  }
}

/** Leaves out empty columns. */
function inColumns(rows: readonly Row[]): string {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  return rows
    .map((row) => row.map((cell, i) => cell.padEnd(widths[i] ?? 0)))
    .map((cells) =>
      cells
        .filter((_, i) => widths[i] !== 0)
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}
