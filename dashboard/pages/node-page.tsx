/** One node. */
import type { VNode } from "preact";

import type { NodeSummary } from "../../shared/docker-api/overview.js";
import { NodeActions } from "../actions/node-actions.js";
import { TaskList } from "../parts/object-lists.js";
import { ErrorNotice, Status } from "../parts/status.js";
import { UsagePlots } from "../parts/usage-plots.js";
import type { ClusterProps } from "../state/cluster.js";
import { nodeHealth } from "../state/health.js";

export function NodePage({ cluster, node }: ClusterProps & { readonly node: NodeSummary }): VNode {
  return (
    <>
      <div class="row title">
        <h1>{node.Name}</h1>
        <Status {...nodeHealth(node)} />
        {cluster.permits("admin") && <NodeActions node={node} />}
      </div>
      <ErrorNotice text={node.Message} />
      <div class="figures">
        <div class="card figure">
          Role <b>{node.ID === cluster.leader ? "leader" : node.Role}</b>
          <small>{node.Address}</small>
        </div>
        <UsagePlots query={{ node: node.ID }} />
      </div>
      <h2>Tasks</h2>
      <TaskList cluster={cluster} tasks={cluster.tasksOf(node.ID)} />
    </>
  );
}
