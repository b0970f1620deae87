/** One task. */
import type { VNode } from "preact";

import type { TaskSummary } from "../../shared/docker-api/overview.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatTime } from "../parts/format.js";
import { Logs } from "../parts/logs.js";
import { nodeLink, serviceLink, taskLink } from "../parts/object-lists.js";
import { Waiting } from "../parts/plan.js";
import { Shell } from "../parts/shell.js";
import { ErrorNotice, Status } from "../parts/status.js";
import { Table } from "../parts/table.js";
import { Tabs } from "../parts/tabs.js";
import type { ClusterProps } from "../state/cluster.js";
import { taskHealth } from "../state/health.js";

const EXPLAIN_EVERY_MS = 3_000;

interface TaskProps extends ClusterProps {
  readonly task: TaskSummary;
}

export function TaskPage({ cluster, tab, task }: TaskProps & { readonly tab: string }): VNode {
  const node = cluster.nodes.get(task.NodeID);
  const tabs = {
    "": "History",
    logs: "Logs",
    ...(cluster.permits("operator") && { shell: "Shell" }),
  };
  return (
    <>
      <div class="row title">
        <h1>{task.Name}</h1>
        <Status {...taskHealth(task, node)} />
      </div>
      <p>
        Revision {task.Revision} of{" "}
        {serviceLink(cluster.services.get(task.ServiceID)) ?? "a removed service"}
        {node && <>, on {nodeLink(node)}</>}. <small>{task.ID}</small>
      </p>
      <Tabs label="Views of the task" base={["tasks", task.ID]} tabs={tabs} current={tab} />
      {tab === "" && <History cluster={cluster} task={task} />}
      {tab === "logs" && <Logs cluster={cluster} kind="task" id={task.ID} />}
      {tab === "shell" && <Shell taskId={task.ID} />}
    </>
  );
}

function History({ cluster, task }: TaskProps): VNode {
  const { error, value } = usePolled(
    jsonOf("GET /skep/v1/tasks/:id/explain", { id: task.ID }),
    EXPLAIN_EVERY_MS,
  );
  const successor = taskLink(cluster.tasks.get(value?.SuccessorID ?? ""));
  return (
    <>
      <ErrorNotice text={error} />
      {value?.Waiting && <Waiting {...value.Waiting} />}
      {value && (
        <Table
          label="entries"
          rows={value.Story}
          columns={{
            Time: ({ At }) => At && formatTime(Date.parse(At)),
            Event: ({ Words }) => Words,
          }}
        />
      )}
      {successor && <p>Replaced by {successor}.</p>}
    </>
  );
}
