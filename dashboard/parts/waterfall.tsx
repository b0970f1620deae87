/** The last rolling update of a service: when each old task ended, and each new one started. */
import type { VNode } from "preact";

import type { ServiceSummary, TaskSummary } from "../../shared/docker-api/overview.js";
import { byName, type ClusterProps } from "../state/cluster.js";
import { taskHealth } from "../state/health.js";
import { formatSeconds, formatTime } from "./format.js";
import { nodeLink, taskLink } from "./object-lists.js";
import { Status } from "./status.js";
import { Table } from "./table.js";

export function Waterfall({
  cluster,
  service,
}: ClusterProps & { readonly service: ServiceSummary }): VNode {
  if (service.Update === undefined)
    return <p class="muted">The last change needed no rolling update.</p>;
  const { CompletedAtMs, Message, StartedAtMs: fromMs, State } = service.Update;
  const tasks = cluster
    .tasksOf(service.ID)
    .filter(
      ({ CreatedAtMs, EndedAtMs = Infinity }) =>
        EndedAtMs >= fromMs && CreatedAtMs <= (CompletedAtMs ?? Infinity),
    )
    .toSorted((a, b) => byName(a, b) || a.CreatedAtMs - b.CreatedAtMs);
  const lastChangeMs = tasks.reduce(
    (last, task) => Math.max(last, task.EndedAtMs ?? task.StartedAtMs ?? 0),
    fromMs,
  );
  const spanMs = Math.max(
    1,
    (CompletedAtMs ?? (State.endsWith("paused") ? lastChangeMs : Date.now())) - fromMs,
  );
  const percent = (atMs: number): number =>
    100 * Math.min(1, Math.max(0, (atMs - fromMs) / spanMs));
  const bar = (tone: string, startMs: number, endMs: number): VNode => (
    <i class={tone} style={{ left: `${percent(startMs)}%`, right: `${100 - percent(endMs)}%` }} />
  );
  const lifetime = (task: TaskSummary): VNode => {
    const { CreatedAtMs, EndedAtMs = Infinity, StartedAtMs = EndedAtMs } = task;
    const label = Object.entries({
      created: CreatedAtMs,
      running: task.StartedAtMs,
      ended: task.EndedAtMs,
    })
      .filter((entry): entry is [string, number] => entry[1] !== undefined)
      .map(([what, atMs]) => `${what} ${formatTime(atMs)}`)
      .join(", ");
    return (
      <div class="lifetime" role="img" aria-label={label} title={label}>
        {bar("busy", CreatedAtMs, StartedAtMs)}
        {bar(task.Revision === service.Revision ? "good" : "off", StartedAtMs, EndedAtMs)}
      </div>
    );
  };
  return (
    <>
      <p class="row">
        <b>{Message}</b>
        <Status tone="off" text="former revision" />
        <Status tone="busy" text="starting" />
        <Status tone="good" text={`revision ${service.Revision}`} />
      </p>
      <Table
        label="tasks"
        rows={tasks}
        columns={{
          Task: taskLink,
          [`${formatSeconds(spanMs)} from ${formatTime(fromMs)}`]: lifetime,
          Node: ({ NodeID }) => nodeLink(cluster.nodes.get(NodeID)),
          State: (task) => <Status {...taskHealth(task, cluster.nodes.get(task.NodeID))} />,
        }}
      />
    </>
  );
}
