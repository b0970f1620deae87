/** The load of an autoscaled service, its replicas over the last hour, and the reason for each change. */
import "./chart.css";

import type { VNode } from "preact";

import type {
  AutoscalingStatus,
  ScalingPoint,
} from "../../shared/docker-api/autoscaling-status.js";
import { describeAutoscaling } from "../../shared/features/autoscaling/core/load-text.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatTime } from "../parts/format.js";
import { Table } from "../parts/table.js";

const PERIOD_MS = 3_000;
/** A backlog can need a hundred times the maximum, which would flatten the replicas' line. */
const ABOVE_MAXIMUM = 1.25;

export function ServiceSection({ serviceId }: { readonly serviceId: string }): VNode | null {
  const query = { service: serviceId };
  const { value } = usePolled(jsonOf("GET /skep/v1/autoscaling", { query }), PERIOD_MS);
  const status = value?.[0];
  if (status === undefined) return null;
  return (
    <section>
      <h2>Autoscaling</h2>
      <div class="card scaling">
        {describeAutoscaling(status).join(" ")}
        <Chart {...status} />
      </div>
      <Table
        label="changes by the autoscaler"
        rows={status.Changes.toReversed()}
        columns={{
          Time: ({ At }) => formatTime(Date.parse(At)),
          Replicas: ({ From, To }) => `${From} to ${To}`,
          Reason: ({ Reason }) => Reason,
        }}
      />
    </section>
  );
}

function Chart({ Max, Min, Points: points = [] }: AutoscalingStatus): VNode | null {
  const first = points[0];
  const last = points.at(-1);
  if (first === undefined || last === undefined || first === last) return null;
  const top = Math.ceil(Math.max(Max, ...points.map(({ Replicas }) => Replicas)) * ABOVE_MAXIMUM);
  const x = ({ AtMs }: ScalingPoint): number => (AtMs - first.AtMs) / (last.AtMs - first.AtMs || 1);
  const y = (tasks: number): number => 1 - Math.min(tasks, top) / top;
  const steps = points.map((point) => `H${x(point)}V${y(point.Replicas)}`);
  const needed = points.map((point, index) => {
    if (point.Needed === undefined) return "";
    const isConnected = points[index - 1]?.Needed !== undefined;
    return `${isConnected ? "L" : "M"}${x(point)} ${y(point.Needed)}`;
  });
  return (
    <figure class="scaling-chart">
      <div class="scale" aria-hidden="true">
        <span>{top}</span>
        <span>0</span>
      </div>
      <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
        <path class="bounds" d={`M0 ${y(Min)}H1M0 ${y(Max)}H1`} />
        <path class="needed" d={needed.join("")} />
        <path class="replicas" d={`M0 ${y(first.Replicas)}${steps.join("")}`} />
      </svg>
      <figcaption>
        <span>{formatTime(first.AtMs)}</span>
        <span>
          <i class="replicas" /> replicas
        </span>
        <span>
          <i class="needed" /> tasks that the load needs
        </span>
        <span>
          <i class="bounds" /> minimum and maximum
        </span>
        <span>{formatTime(last.AtMs)}</span>
      </figcaption>
    </figure>
  );
}
