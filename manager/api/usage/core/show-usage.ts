/** Joins the reports of the nodes with the tasks that should run. */
import type {
  ClusterUsage,
  NodeReport,
  NodeWithUsage,
  TaskWithUsage,
} from "../../../../shared/docker-api/cluster-usage.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import { isLostWithNode } from "../../../orchestration/orchestrator/core/node-eligibility.js";
import type { StoreView } from "../../../store/core/view.js";

/** A node's report, or why it has none. */
export type ReportOutcome = NodeReport | { readonly error: string };

export function showUsage(
  view: StoreView,
  reports: ReadonlyMap<NodeId, ReportOutcome>,
): ClusterUsage {
  return {
    Nodes: view.nodes().map((node) => showNode(node, reports.get(node.id))),
    Tasks: view
      .tasks()
      .filter(({ desired }) => shouldRun(desired))
      .map((task) => showTask(view, task, reports)),
  };
}

function showNode(node: Node, outcome: ReportOutcome | undefined): NodeWithUsage {
  return {
    ID: node.id,
    Hostname: nodeHostname(node),
    State: node.status.state,
    Availability: node.spec.Availability ?? "active",
    ...(outcome !== undefined && "Host" in outcome && { Usage: outcome.Host }),
    ...(outcome !== undefined && "error" in outcome && { Error: outcome.error }),
  };
}

function showTask(
  view: StoreView,
  task: Task,
  reports: ReadonlyMap<NodeId, ReportOutcome>,
): TaskWithUsage {
  const { nodeId, status } = task;
  const node = nodeId === undefined ? undefined : view.node(nodeId);
  const service = view.service(task.serviceId);
  const outcome = nodeId === undefined ? undefined : reports.get(nodeId);
  const usage = outcome !== undefined && "Tasks" in outcome ? outcome.Tasks[task.id] : undefined;
  return {
    ID: task.id,
    Name: taskName(view, task),
    Service: service === undefined ? task.serviceId : serviceName(service.frame),
    ...(nodeId !== undefined && { NodeID: nodeId }),
    ...(node !== undefined && { Node: nodeHostname(node) }),
    State: isLostWithNode(view, task) ? "lost" : status.state,
    ...(status.error !== undefined && status.error !== "" && { Error: status.error }),
    Restarts: task.restartsAtMs?.length ?? 0,
    ...(usage !== undefined && { Usage: usage }),
  };
}
