/** The first page: every node with its tasks, and the services that need attention. */
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import type { NodeSummary, TaskSummary } from "../../shared/docker-api/overview.js";
import { Backups } from "../parts/backup-list.js";
import { nodeLink } from "../parts/object-lists.js";
import { Routes } from "../parts/route-list.js";
import { ServiceList } from "../parts/service-list.js";
import { Status } from "../parts/status.js";
import { UsagePlots } from "../parts/usage-plots.js";
import { Verdicts } from "../parts/verdicts.js";
import { Volumes } from "../parts/volume-list.js";
import type { ClusterProps } from "../state/cluster.js";
import { hasEnded, nodeHealth, serviceHealth, taskHealth } from "../state/health.js";
import { linkTo } from "../state/route.js";

/** A node with more tasks shows them without names. */
const NAMED_TASKS_MAX = 16;
const SHOWN_TASKS_MAX = 500;

export function MapPage({ cluster }: ClusterProps): VNode {
  const { leader } = cluster;
  const [nodes, services] = [cluster.nodes.sorted, cluster.services.sorted];
  const troubled = services.filter((service) =>
    ["bad", "busy"].includes(serviceHealth(service).tone),
  );
  const lasting = services.filter(({ Mode }) => Mode !== "job");
  const total = (field: "Desired" | "Running"): number =>
    lasting.reduce((sum, service) => sum + service[field], 0);
  const counts = {
    "Nodes ready": [nodes.filter(({ State }) => State === "ready").length, nodes.length],
    "Services in order": [services.length - troubled.length, services.length],
    "Tasks running": [total("Running"), total("Desired")],
  };
  const unplaced = cluster.tasksOf("");
  return (
    <>
      <h1>Cluster</h1>
      <div class="figures">
        {Object.entries(counts).map(([title, count]) => (
          <div class="card figure">
            {title} <b>{count.join("/")}</b>
          </div>
        ))}
        <UsagePlots query={{}} />
      </div>
      <h2>Nodes</h2>
      <div class="map" aria-busy={!cluster.isComplete}>
        {nodes.map((node) => (
          <NodeCard
            key={node.ID}
            node={node}
            tasks={cluster.tasksOf(node.ID)}
            role={node.ID === leader ? "leader" : node.Role}
          />
        ))}
        {!unplaced.every(hasEnded) && (
          <section class="card node busy">
            <h3>Waiting for a node</h3>
            {taskMarks(unplaced, undefined)}
          </section>
        )}
      </div>
      <Verdicts />
      <Routes />
      <Volumes />
      <Backups />
      {troubled.length > 0 && (
        <>
          <h2>Needs attention</h2>
          <ServiceList services={troubled} />
        </>
      )}
    </>
  );
}

interface NodeCardProps {
  readonly node: NodeSummary;
  readonly role: string;
  readonly tasks: readonly TaskSummary[];
}

/** Drawn again only when it has changed: there may be hundreds. */
function NodeCard({ node, role, tasks }: NodeCardProps): VNode {
  return useMemo(
    () => (
      <section class={`card node ${nodeHealth(node).tone}`}>
        <div class="row">
          <h3>{nodeLink(node)}</h3>
          <small>{role}</small>
          <Status {...nodeHealth(node)} />
        </div>
        {taskMarks(tasks, node)}
      </section>
    ),
    [node, role, tasks],
  );
}

/** The keyboard skips them: the page of the node has the same links. */
function taskMarks(all: readonly TaskSummary[], node: NodeSummary | undefined): VNode {
  const tasks = all.filter((task) => !hasEnded(task));
  const isNamed = tasks.length <= NAMED_TASKS_MAX;
  return (
    <div class="tasks">
      {tasks.slice(0, SHOWN_TASKS_MAX).map((task) => {
        const { text, tone } = taskHealth(task, node);
        return (
          <a
            key={task.ID}
            class={tone}
            href={linkTo("tasks", task.ID)}
            title={`${task.Name}: ${text}`}
            tabIndex={-1}
          >
            {isNamed && task.Name}
          </a>
        );
      })}
      {tasks.length > SHOWN_TASKS_MAX && <small>and {tasks.length - SHOWN_TASKS_MAX} more</small>}
    </div>
  );
}
