/**
 * Task lists of `service ps` and `node ps`: the newest task of a slot first, older ones indented
 * below.
 */
import type { Task } from "../../shared/docker-api/task.js";
import { hostPorts } from "../../shared/model/port-ranges.js";
import type { OutputStream } from "../context.js";
import { filter } from "../flags/filter.js";
import { type FlagSet, type FlagValues, text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import {
  capitalized,
  compareNaturally,
  ellipsis,
  humanDuration,
  shortId,
  shortImage,
} from "./human.js";
import { printList } from "./list-format.js";
import type { NameResolver } from "./name-resolver.js";
import type { ListView } from "./table.js";

const ERROR_WIDTH = 30;
const PAST_INDENT = " \\_ ";

export const TASK_LIST_FLAGS = {
  filter: filter(),
  format: text("Pretty-print tasks using a Go template"),
  "no-resolve": toggle("Do not map IDs to Names"),
  "no-trunc": toggle("Do not truncate output"),
  quiet: toggle("Only display task IDs", { short: "q" }),
} satisfies FlagSet;

interface TaskRow {
  readonly task: Task;
  readonly name: string;
  readonly nodeName: string;
  /** Whether a newer task of the same slot precedes this one. */
  readonly past: boolean;
}

interface TaskListContext {
  readonly stdout: OutputStream;
  readonly names: NameResolver;
  /** Names the tasks. The default is the name that Docker gives them. */
  readonly nameTask?: typeof taskName;
  readonly wallMs: number;
}

export async function printTasks(
  { stdout, names, nameTask = taskName, wallMs }: TaskListContext,
  tasks: readonly Task[],
  flags: FlagValues<typeof TASK_LIST_FLAGS>,
): Promise<void> {
  const rows = await Promise.all(
    tasks.map(async (task) => ({
      task,
      name: await nameTask(task, names),
      nodeName: await names.node(task.NodeID ?? ""),
    })),
  );
  const sorted = rows.toSorted(
    (a, b) => compareNaturally(a.name, b.name) || newestFirst(a.task, b.task),
  );
  const marked = sorted.map((row, index) => ({
    ...row,
    past: row.name === sorted[index - 1]?.name,
  }));
  const ids = flags.quiet === true ? "only" : "with-columns";
  const isTable = (flags.format ?? "table").startsWith("table");
  const view = taskView({
    wallMs,
    full: flags["no-trunc"] === true || ids === "only",
    isTable,
  });
  await printList(stdout, view, marked, { format: flags.format, ids });
}

/** `web.3`, or `web.<node id>` for a global service. */
async function taskName(task: Task, names: NameResolver): Promise<string> {
  const service = await names.service(task.ServiceID ?? "");
  const slot = task.Slot ?? 0;
  return `${service}.${slot === 0 ? (task.NodeID ?? "") : slot}`;
}

function newestFirst(a: Task, b: Task): number {
  if (a.CreatedAt === b.CreatedAt) return 0;
  return a.CreatedAt < b.CreatedAt ? 1 : -1;
}

interface TaskViewOptions {
  readonly wallMs: number;
  readonly full: boolean;
  readonly isTable: boolean;
}

function taskView({ wallMs, full, isTable }: TaskViewOptions): ListView<TaskRow> {
  const indent = isTable ? PAST_INDENT : "";
  return {
    fields: {
      ID: { header: "ID", of: ({ task }) => (full ? task.ID : shortId(task.ID)) },
      Name: { header: "NAME", of: ({ name, past }) => (past ? indent + name : name) },
      Image: {
        header: "IMAGE",
        of: ({ task }) => {
          const image = task.Spec.ContainerSpec?.Image ?? "";
          return full ? image : shortImage(image);
        },
      },
      Node: { header: "NODE", of: ({ nodeName }) => nodeName },
      DesiredState: { header: "DESIRED STATE", of: ({ task }) => capitalized(task.DesiredState) },
      CurrentState: {
        header: "CURRENT STATE",
        of: ({ task: { Status: status } }) => {
          if (status.NodeDown === true) return "Lost";
          const ageMs = wallMs - Date.parse(status.Timestamp);
          const role = status.Role === undefined ? "" : ` (${status.Role})`;
          return `${capitalized(status.State)} ${humanDuration(ageMs).toLowerCase()} ago${role}`;
        },
      },
      Error: {
        header: "ERROR",
        of: ({ task: { Status } }) => {
          const width = full || Status.NotReady ? Infinity : ERROR_WIDTH;
          const error = ellipsis(Status.Err ?? "", width);
          // Scripts get Docker's quotes around every error. A table leaves them out if they would nest.
          return error === "" || (isTable && error.includes('"')) ? error : `"${error}"`;
        },
      },
      Ports: {
        header: "PORTS",
        of: ({ task }) => hostPorts(task.Status.PortStatus?.Ports ?? []),
      },
    },
    columns: ["ID", "Name", "Image", "Node", "DesiredState", "CurrentState", "Error", "Ports"],
  };
}
