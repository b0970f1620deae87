/** The state of a host as metrics: its session, engine, DNS server, and what its tasks use. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { gauge, type Metric, oneSample, type Sample } from "../../../shared/metrics/core/metric.js";
import type { StandbyFigures } from "../../../shared/model/standby/standby-figures.js";
import type { RouteTotal } from "../../routes/core/traffic-counter.js";
import { routeMetrics } from "./route-metrics.js";
import type { UsageByService } from "./service-usage.js";
import { standbyMetrics } from "./standby-metrics.js";

export interface WorkerFigures {
  /** Whether the agent has a session with a manager. */
  readonly isConnected: boolean;
  readonly engineAnswers: boolean;
  /** What the tasks use. It is absent if the engine did not answer. */
  readonly services?: UsageByService;
  /** Responses by code; absent on a host that needs no DNS server. */
  readonly dns?: readonly Sample[] | "down";
  readonly routes?: readonly RouteTotal[] | undefined;
  /** Absent on a host without volumes. */
  readonly standbys?: StandbyFigures | undefined;
  /** Absent on a host without a pool. */
  readonly pool?: { readonly sizeBytes: number; readonly freeBytes: number } | undefined;
}

/** @param figures undefined outside of a cluster: the metrics then have no samples */
export function workerMetrics(figures: WorkerFigures | undefined): readonly Metric[] {
  const services = [...(figures?.services ?? [])];
  const dns = figures?.dns;
  return [
    gauge(
      "skep_agent_connected",
      "Whether this host has a session with a manager.",
      oneSample(figures && Number(figures.isConnected)),
    ),
    gauge(
      "skep_engine_up",
      "Whether the container engine answers.",
      oneSample(figures && Number(figures.engineAnswers)),
    ),
    {
      name: "skep_service_cpu_seconds_total",
      help: "CPU time of a service's tasks on this host, since skepd started.",
      type: "counter",
      samples: services.map(([service, { cpuMs }]) => ({
        value: cpuMs / SECOND_MS,
        labels: { service },
      })),
    },
    gauge(
      "skep_service_memory_bytes",
      "Memory of a service's tasks on this host, without the page cache.",
      services.map(([service, { memoryBytes }]) => ({ value: memoryBytes, labels: { service } })),
    ),
    gauge(
      "skep_dns_up",
      "Whether the DNS server for the names of the cluster answers; only where networks are used.",
      oneSample(dns && Number(dns !== "down")),
    ),
    {
      name: "skep_dns_responses_total",
      help: "Responses to DNS queries of tasks, by response code.",
      type: "counter",
      samples: dns === undefined || dns === "down" ? [] : dns,
    },
    gauge(
      "skep_pool_size_bytes",
      "Size of this host's pool, which has the volumes with a standby.",
      oneSample(figures?.pool?.sizeBytes),
    ),
    gauge(
      "skep_pool_free_bytes",
      "Room for data in this host's pool, without what its file may still grow by.",
      oneSample(figures?.pool?.freeBytes),
    ),
    ...routeMetrics(figures?.routes ?? []),
    ...standbyMetrics(figures?.standbys),
  ];
}
