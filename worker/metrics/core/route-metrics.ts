/** The requests that this host's router has answered, as metrics. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Metric, Sample } from "../../../shared/metrics/core/metric.js";
import { LATENCY_BOUNDS_MS } from "../../../shared/model/traffic.js";
import type { RouteTotal } from "../../routes/core/traffic-counter.js";

const BOUNDS = LATENCY_BOUNDS_MS.map((boundMs) => String(boundMs / SECOND_MS));

export function routeMetrics(routes: readonly RouteTotal[]): readonly Metric[] {
  return [
    {
      name: "skep_route_requests_total",
      help: "Requests that this host's router has answered, by route.",
      type: "counter",
      samples: routes.map(({ address, requests }) => ({
        value: requests,
        labels: { route: address },
      })),
    },
    {
      name: "skep_route_errors_total",
      help: "Requests that this host's router has answered with a status of 500 or above, by route.",
      type: "counter",
      samples: routes.map(({ address, errors }) => ({ value: errors, labels: { route: address } })),
    },
    {
      name: "skep_route_request_duration_seconds",
      help: "Time until the router has sent the whole response, without WebSockets; only for routes that had requests.",
      type: "histogram",
      samples: routes.filter(({ requests }) => requests > 0).flatMap(histogram),
    },
  ];
}

function histogram({ address: route, latencies, latencyMs }: RouteTotal): Sample[] {
  const buckets: Sample[] = [];
  let value = 0;
  for (const [bucket, count] of latencies.entries()) {
    value += count;
    buckets.push({ suffix: "_bucket", value, labels: { route, le: BOUNDS[bucket] ?? "+Inf" } });
  }
  return [
    ...buckets,
    { suffix: "_sum", value: latencyMs / SECOND_MS, labels: { route } },
    { suffix: "_count", value, labels: { route } },
  ];
}
