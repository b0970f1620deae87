/** Lists of tasks, and links to single objects. */
import type { VNode } from "preact";

import type { NodeSummary, ServiceSummary, TaskSummary } from "../../shared/docker-api/overview.js";
import type { ClusterProps } from "../state/cluster.js";
import { hasEnded, taskHealth } from "../state/health.js";
import { linkTo } from "../state/route.js";
import { formatTime } from "./format.js";
import { Status } from "./status.js";
import { Table } from "./table.js";

export function nodeLink(node: NodeSummary | undefined): VNode | undefined {
  return node && <a href={linkTo("nodes", node.ID)}>{node.Name}</a>;
}

export function serviceLink(service: ServiceSummary | undefined): VNode | undefined {
  return service && <a href={linkTo("services", service.Name)}>{service.Name}</a>;
}

export function taskLink(task: TaskSummary | undefined): VNode | undefined {
  return task && <a href={linkTo("tasks", task.ID)}>{task.Name}</a>;
}

/** Tasks that have ended come last. */
export function TaskList({
  cluster,
  tasks,
}: ClusterProps & { readonly tasks: readonly TaskSummary[] }): VNode {
  return (
    <Table
      label="tasks"
      rows={[...tasks.filter((task) => !hasEnded(task)), ...tasks.filter(hasEnded)]}
      columns={{
        Task: taskLink,
        State: (task) => <Status {...taskHealth(task, cluster.nodes.get(task.NodeID))} />,
        Node: ({ NodeID }) => nodeLink(cluster.nodes.get(NodeID)),
        Revision: ({ Revision }) => Revision,
        Since: (task) => formatTime(task.EndedAtMs ?? task.StartedAtMs ?? task.CreatedAtMs),
        Error: (task) => task.Error,
      }}
    />
  );
}
