/** The first page: what `skep status` shows, with the tasks of each host, and then the details. */
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import type {
  HostSummary,
  NodeSummary,
  TaskSummary,
  UsedSpace,
} from "../../shared/docker-api/overview.js";
import { hostRemarks, usedShare, usedSpaceText } from "../../shared/model/status-text.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { Backups } from "../parts/backup-list.js";
import { Message } from "../parts/message.js";
import { nodeLink } from "../parts/object-lists.js";
import { Routes } from "../parts/route-list.js";
import { Stacks } from "../parts/stack-list.js";
import { Status } from "../parts/status.js";
import { UsagePlots } from "../parts/usage-plots.js";
import { Verdicts } from "../parts/verdicts.js";
import { Volumes } from "../parts/volume-list.js";
import { byName, type ClusterProps } from "../state/cluster.js";
import { hasEnded, nodeHealth, taskHealth } from "../state/health.js";
import { linkTo } from "../state/route.js";
import { Problems, type StatusProps } from "./problem-list.js";

/** A node with more tasks shows them without names. */
const NAMED_TASKS_MAX = 16;
const SHOWN_TASKS_MAX = 500;
/** Each request makes the manager ask every host. */
const HOSTS_PERIOD_MS = 15_000;

export function StatusPage({ cluster, isOutdated }: StatusProps): VNode {
  return (
    <>
      <h1>Cluster</h1>
      <Problems cluster={cluster} isOutdated={isOutdated} />
      <h2>{isOutdated ? "Hosts, as last known" : "Hosts"}</h2>
      <Hosts cluster={cluster} />
      <Stacks />
      <Backups />
      <Totals cluster={cluster} />
      <Routes />
      <Volumes />
      <Verdicts cluster={cluster} />
    </>
  );
}

function Totals({ cluster }: ClusterProps): VNode {
  const nodes = cluster.nodes.sorted;
  const lasting = cluster.services.sorted.filter(({ Mode }) => Mode !== "job");
  const total = (field: "Desired" | "Running"): number =>
    lasting.reduce((sum, service) => sum + service[field], 0);
  const counts = {
    "Nodes ready": [nodes.filter(({ State }) => State === "ready").length, nodes.length],
    "Tasks running": [total("Running"), total("Desired")],
  };
  return (
    <>
      <h2>Totals</h2>
      <div class="figures">
        {Object.entries(counts).map(([title, count]) => (
          <div class="card figure">
            {title} <b>{count.join("/")}</b>
          </div>
        ))}
        <UsagePlots query={{}} />
      </div>
    </>
  );
}

function Hosts({ cluster }: ClusterProps): VNode {
  const { leader } = cluster;
  const nodes = cluster.nodes.sorted;
  const { value: hosts = [] } = usePolled(jsonOf("GET /skep/v1/overview/hosts"), HOSTS_PERIOD_MS);
  const hostsById = new Map(hosts.map((host) => [host.ID, host]));
  const unplaced = cluster.tasksOf("");
  return (
    <>
      <div class="map" aria-busy={!cluster.isComplete}>
        {nodes.map((node) => (
          <NodeCard
            key={node.ID}
            node={node}
            host={hostsById.get(node.ID)}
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
      {hostRemarks(hosts.toSorted(byName)).map((remark) => (
        <p class="muted">
          <Message text={remark} />
        </p>
      ))}
    </>
  );
}

interface NodeCardProps {
  readonly node: NodeSummary;
  readonly host: HostSummary | undefined;
  readonly role: string;
  readonly tasks: readonly TaskSummary[];
}

/** A card is drawn again only when it has changed, because there may be hundreds of them. */
function NodeCard({ host, node, role, tasks }: NodeCardProps): VNode {
  return useMemo(
    () => (
      <section class={`card node ${nodeHealth(node).tone}`}>
        <div class="row">
          <h3>{nodeLink(node)}</h3>
          <small>{role}</small>
          <Status {...nodeHealth(node)} />
        </div>
        {node.State === "ready" && (
          <div class="space">
            {spaceRow("Disk", host?.Disk)}
            {spaceRow("Memory", host?.Memory)}
          </div>
        )}
        {taskMarks(tasks, node)}
      </section>
    ),
    [host, node, role, tasks],
  );
}

function spaceRow(title: string, space: UsedSpace | undefined): VNode {
  return (
    <>
      <span>{title}</span>
      <i style={{ "--used": `${100 * usedShare(space)}%` }} />
      <span>{usedSpaceText(space)}</span>
    </>
  );
}

/**
 * Draws a link for each task. The keyboard skips these links, because the node's page has them too.
 */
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
