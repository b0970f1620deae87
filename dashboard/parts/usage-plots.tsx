/** CPU and memory over the last hour. */
import type { VNode } from "preact";

import type { UsagePoint } from "../../shared/docker-api/cluster-usage.js";
import type { Query } from "../../shared/route-request.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatBytes, formatTime } from "./format.js";

const PERIOD_MS = 3_000;
/** Points that are further apart are not connected: measurements are missing. */
const GAP_MS = 60_000;

/**
 * @param query has the id of a `node` or of a `service`. An empty query selects the whole cluster.
 */
export function UsagePlots({ query }: { readonly query: Query }): VNode {
  const { value: points = [] } = usePolled(
    jsonOf("GET /skep/v1/usage/history", { query }),
    PERIOD_MS,
  );
  return (
    <>
      <Plot
        title="CPU"
        points={points}
        field="Cpus"
        format={(cpus) => `${cpus.toFixed(cpus < 0.1 ? 3 : 2)} cores`}
      />
      <Plot title="Memory" points={points} field="MemoryBytes" format={formatBytes} />
    </>
  );
}

interface PlotProps {
  readonly title: string;
  readonly points: readonly UsagePoint[];
  readonly field: "Cpus" | "MemoryBytes";
  readonly format: (value: number) => string;
}

function Plot({ field, format, points, title }: PlotProps): VNode {
  const first = points[0];
  const last = points.at(-1);
  if (first === undefined || last === undefined)
    return (
      <div class="card figure">
        {title} <b>–</b> <small>no measurements yet</small>
      </div>
    );
  const peak = Math.max(...points.map((point) => point[field]));
  const line = points.map((point, index) => {
    const isConnected = point.AtMs - (points[index - 1]?.AtMs ?? 0) < GAP_MS;
    const x = (point.AtMs - first.AtMs) / (last.AtMs - first.AtMs || 1);
    return `${isConnected ? "L" : "M"}${x} ${1 - point[field] / (peak || 1)}h0`;
  });
  return (
    <div class="card figure">
      {title} <b>{Date.now() - last.AtMs < GAP_MS ? format(last[field]) : "–"}</b>
      <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
        <path d={line.join("")} />
      </svg>
      <small>{`${formatTime(first.AtMs)}–${formatTime(last.AtMs)}, peak ${format(peak)}`}</small>
    </div>
  );
}
