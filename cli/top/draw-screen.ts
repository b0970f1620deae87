/** Draws the lines of `skep top`. */
import { printable } from "../../shared/printable-text.js";
import { humanSize } from "../output/human.js";
import type { ScreenState, SortOrder } from "./core/screen-state.js";
import type { NodeRow, ServiceRow, TaskRow, UsageRows } from "./core/usage-rates.js";

export interface ScreenSize {
  readonly rows: number;
  readonly columns: number;
}

export interface ScreenLine {
  readonly text: string;
  /** The style `bar` has reversed colours. */
  readonly style: "bar" | "plain";
}

type AnyRow = NodeRow | ServiceRow | TaskRow;

interface Column<Row> {
  readonly header: string;
  readonly align?: "right";
  readonly of: (row: Row) => string;
}

/** This line fits into a terminal of 80 columns. */
const KEYS = "n:nodes s:services t:tasks  sort c:CPU m:mem r:restarts a:name  /:filter q:quit";
/** The summary, the headings and the keys take one row each. */
const FRAME_ROWS = 3;
const GAP = "  ";

const CPU = { header: "CPU %", align: "right", of: cpuOf } as const;
const MEMORY = {
  header: "MEMORY",
  align: "right",
  of: ({ memoryBytes }: AnyRow) => formatBytes(memoryBytes),
} as const;
const RESTARTS = {
  header: "RESTARTS",
  align: "right",
  of: ({ restarts }: AnyRow) => String(restarts),
} as const;
const PROBLEM = { header: "PROBLEM", of: ({ problem }: AnyRow) => printable(problem) } as const;

const NODE_COLUMNS: readonly Column<NodeRow>[] = [
  { header: "NODE", of: ({ name }) => printable(name) },
  { header: "STATE", of: ({ state }) => state },
  { header: "TASKS", align: "right", of: ({ tasks }) => String(tasks) },
  CPU,
  MEMORY,
  { header: "OF", align: "right", of: ({ memoryTotalBytes }) => formatBytes(memoryTotalBytes) },
  RESTARTS,
  PROBLEM,
];
const SERVICE_COLUMNS: readonly Column<ServiceRow>[] = [
  { header: "SERVICE", of: ({ name }) => name },
  { header: "RUNNING", align: "right", of: ({ running, tasks }) => `${running}/${tasks}` },
  CPU,
  MEMORY,
  RESTARTS,
  PROBLEM,
];
const TASK_COLUMNS: readonly Column<TaskRow>[] = [
  { header: "TASK", of: ({ name }) => printable(name) },
  { header: "NODE", of: ({ node }) => printable(node) },
  { header: "STATE", of: ({ state }) => state },
  CPU,
  MEMORY,
  RESTARTS,
  PROBLEM,
];

export function drawScreen(rows: UsageRows, state: ScreenState, size: ScreenSize): ScreenLine[] {
  const table = tableOf(rows, state);
  const [headings = "", ...body] = table;
  const space = Math.max(0, size.rows - FRAME_ROWS);
  const offset = Math.max(0, Math.min(state.offset, body.length - space));
  const shown = body.slice(offset, offset + space);
  const blank = Array<string>(space - shown.length).fill("");
  const last = state.mode === "filter" ? `filter: ${state.filter}_ (Enter to finish)` : KEYS;
  const fit = (text: string): string => Array.from(text).slice(0, size.columns).join("");
  return [
    { text: fit(summaryOf(rows, state)), style: "plain" },
    { text: fit(headings.padEnd(size.columns)), style: "bar" },
    ...[...shown, ...blank].map((text) => ({ text: fit(text), style: "plain" as const })),
    { text: fit(last), style: "plain" },
  ];
}

function summaryOf({ nodes, tasks }: UsageRows, { filter, view }: ScreenState): string {
  const ready = nodes.filter(({ isReady }) => isReady).length;
  const running = tasks.filter(({ state }) => state === "running").length;
  const waiting = tasks.filter(({ state }) => state === "pending").length;
  const parts = [
    `${view}: ${ready} of ${nodes.length} nodes ready`,
    `${running} of ${tasks.length} tasks running`,
    ...(waiting > 0 ? [`${waiting} pending`] : []),
    ...(filter === "" ? [] : [`filter "${filter}"`]),
  ];
  return parts.join(", ");
}

/** Returns the lines of the table, with the headings first. */
function tableOf(rows: UsageRows, state: ScreenState): readonly string[] {
  switch (state.view) {
    case "nodes":
      return layOut(NODE_COLUMNS, rows.nodes, state);
    case "services":
      return layOut(SERVICE_COLUMNS, rows.services, state);
    case "tasks":
      return layOut(TASK_COLUMNS, rows.tasks, state);
  }
}

function layOut<Row extends AnyRow>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  { filter, sort }: ScreenState,
): readonly string[] {
  const wanted = filter.toLowerCase();
  const cells = rows
    .toSorted((a, b) => compareRows(a, b, sort))
    .map((row) => columns.map(({ of }) => of(row)))
    .filter((row) => row.some((cell) => cell.toLowerCase().includes(wanted)));
  const table = [columns.map(({ header }) => header), ...cells];
  const widths = columns.map((_, at) => Math.max(...table.map((row) => (row[at] ?? "").length)));
  return table.map((row) =>
    row
      .map((cell, at) => {
        const width = widths[at] ?? 0;
        return columns[at]?.align === "right" ? cell.padStart(width) : cell.padEnd(width);
      })
      .join(GAP)
      .trimEnd(),
  );
}

/** Sorts by the chosen value, largest first, and then by name. */
function compareRows(a: AnyRow, b: AnyRow, sort: SortOrder): number {
  return (
    sortValue(b, sort) - sortValue(a, sort) || a.name.localeCompare(b.name, "en", { numeric: true })
  );
}

function sortValue(row: AnyRow, sort: SortOrder): number {
  switch (sort) {
    case "name":
      return 0;
    case "cpu":
      return row.cpuPercent ?? -1;
    case "memory":
      return row.memoryBytes ?? -1;
    case "restarts":
      return row.restarts;
  }
}

function cpuOf({ cpuPercent }: AnyRow): string {
  return cpuPercent === undefined ? "-" : cpuPercent.toFixed(1);
}

function formatBytes(bytes: number | undefined): string {
  return bytes === undefined ? "-" : humanSize(bytes);
}
