/** The last runs of a scheduled job, with links to the logs of their tasks. */
import type { VNode } from "preact";

import type { JobRun } from "../../shared/docker-api/service-spec.js";
import { runDuration } from "../../shared/model/schedule-text.js";
import type { ClusterProps } from "../state/cluster.js";
import { RUN_TONES } from "../state/health.js";
import { linkTo } from "../state/route.js";
import { formatTime } from "./format.js";
import { Status } from "./status.js";
import { Table } from "./table.js";

/** A run links to this many of its tasks. The list of tasks has the others. */
const LINKS_MAX = 3;

export function Runs({
  cluster,
  runs,
}: ClusterProps & { readonly runs: readonly JobRun[] }): VNode {
  return (
    <Table
      label="runs"
      rows={runs}
      columns={{
        Run: (run) => (run.DueAt === undefined ? `${run.Number} (manual)` : run.Number),
        Result: ({ State }) => <Status tone={RUN_TONES[State]} text={State} />,
        Started: ({ StartedAt }) => formatTime(Date.parse(StartedAt)),
        Duration: runDuration,
        Log: ({ Tasks = [] }) =>
          Tasks.slice(-LINKS_MAX).map((id) => (
            <div>
              <a href={linkTo("tasks", id, "logs")}>{cluster.tasks.get(id)?.Name ?? id}</a>
            </div>
          )),
        Message: ({ Message }) => Message,
      }}
    />
  );
}
