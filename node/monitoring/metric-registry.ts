/** Writes metrics in Prometheus' text format, together with those of the process. */
import { collectDefaultMetrics, type Metric as LibraryMetric, Registry } from "prom-client";

import type { Metric } from "../../shared/metrics/core/metric.js";
import type { Measurements } from "../../shared/metrics/measurements.js";

/**
 * Two kinds of the library's metrics are left out: gauges that are named like counters, and the
 * metrics of the event loop, which `event-loop-meter.ts` replaces.
 */
const OMITTED = /^nodejs_active_\w+_total$|^nodejs_eventloop_/;
/** The library's own samples of the event loop are unused, so it takes them as rarely as possible. */
const UNUSED_PRECISION_MS = 60_000;

export interface Exposition {
  readonly contentType: string;
  readonly text: string;
}

export class MetricRegistry {
  readonly #recorded: Registry;
  /** CPU time, memory, open files, garbage collection. Hosts that nothing scrapes do not collect them. */
  #process: Registry | undefined;

  constructor({ registry }: Measurements) {
    this.#recorded = registry;
  }

  async write(metrics: readonly Metric[]): Promise<Exposition> {
    const registry = Registry.merge([this.#recorded, (this.#process ??= processMetrics())]);
    for (const metric of metrics) registry.registerMetric(adapted(metric));
    return { contentType: registry.contentType, text: await registry.metrics() };
  }
}

function processMetrics(): Registry {
  const register = new Registry();
  collectDefaultMetrics({ register, eventLoopMonitoringPrecision: UNUSED_PRECISION_MS });
  for (const { name } of register.getMetricsAsArray())
    if (OMITTED.test(name)) register.removeSingleMetric(name);
  return register;
}

/** The registry only reads a metric's name, and calls `get`. */
function adapted({ help, name, samples, type }: Metric): LibraryMetric {
  const values = samples.map(({ labels = {}, suffix = "", value }) => ({
    metricName: `${name}${suffix}`,
    value,
    labels,
  }));
  const metric = { name, get: () => Promise.resolve({ name, help, type, values }) };
  return metric as unknown as LibraryMetric;
}
