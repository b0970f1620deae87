/**
 * `/metrics`, `/healthz` and `/readyz` of this host, in and outside of a cluster. Served on the
 * API's socket, and over TCP with `--metrics-addr`. Reads the state when it is asked, so that hosts
 * that nothing watches pay nothing.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { MonitoringHandler } from "../../manager/api/api-host.js";
import { clusterMetrics } from "../../manager/monitoring/metrics/core/cluster-metrics.js";
import { problemMetric } from "../../manager/monitoring/metrics/core/problem-metrics.js";
import { raftMetrics } from "../../manager/monitoring/metrics/core/raft-metrics.js";
import type { MonitoringFeature } from "../../manager/monitoring/monitoring-feature.js";
import { gauge, type Metric } from "../../shared/metrics/core/metric.js";
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import { workerMetrics } from "../../worker/metrics/core/worker-metrics.js";
import { readinessProblems } from "../lifecycle/core/readiness.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";
import { EventLoopMeter } from "./event-loop-meter.js";
import { type Exposition, MetricRegistry } from "./metric-registry.js";

/** This is below the ten seconds after which Prometheus gives up a scrape. */
const READ_TIMEOUT_MS = 5_000;

const TEXT = "text/plain; charset=utf-8";

interface Answer extends Exposition {
  readonly status: number;
}

export interface MonitoringOptions {
  readonly membership: Pick<NodeLifecycle, "node" | "status">;
  readonly features: readonly MonitoringFeature[];
  readonly measurements: Measurements;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Monitoring implements MonitoringHandler {
  readonly #options: MonitoringOptions;
  readonly #registry: MetricRegistry;
  readonly #eventLoop: EventLoopMeter;
  readonly #routes: Readonly<Record<string, () => Answer | Promise<Answer>>> = {
    "/healthz": () => plain(200, "ok"),
    "/metrics": async () => ({ status: 200, ...(await this.#registry.write(await this.read())) }),
    "/readyz": () => {
      const found = this.#readinessProblems();
      return found.length === 0 ? plain(200, "ready") : plain(503, found.join("\n"));
    },
  };

  constructor(options: MonitoringOptions) {
    this.#options = options;
    this.#registry = new MetricRegistry(options.measurements);
    this.#eventLoop = new EventLoopMeter(options.measurements.eventLoopDelays, options.clock);
  }

  close(): void {
    this.#eventLoop.stop();
  }

  /** @param path with its query, which is ignored */
  accepts(method: string | undefined, path: string): boolean {
    return (method === "GET" || method === "HEAD") && this.#routeOf(path) !== undefined;
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    this.#answer(request).then(
      ({ contentType, status, text }) => {
        response.writeHead(status, { "content-type": contentType }).end(text);
      },
      (error: unknown) => {
        this.#options.logger.error({ error }, "cannot read the metrics");
        response.writeHead(500, { "content-type": TEXT }).end("the metrics cannot be read\n");
      },
    );
  }

  /** The metrics that are read from the state. */
  async read(): Promise<readonly Metric[]> {
    this.#eventLoop.start();
    const { clock, features, membership } = this.#options;
    const manager = membership.node?.manager;
    const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
    const worker = await membership.node?.worker?.readFigures(signal);
    const figures = manager?.leaderFigures;
    const wallMs = clock.wallMs();
    return [
      gauge("skep_build_info", "The release that runs, as a label.", [
        { value: 1, labels: { version: SKEP_VERSION } },
      ]),
      gauge("skep_ready", "Whether /readyz reports that this host can do its work.", [
        { value: Number(this.#readinessProblems().length === 0) },
      ]),
      gauge("skep_locked", "Whether this manager waits for its unlock key.", [
        { value: Number(membership.status().state === "locked") },
      ]),
      ...raftMetrics(manager?.raftStatus()),
      ...clusterMetrics(figures),
      ...features.flatMap(({ metrics = [] }) => metrics.flatMap((read) => read(figures, wallMs))),
      problemMetric(figures?.view, wallMs),
      ...workerMetrics(worker),
    ];
  }

  async #answer({ url = "" }: IncomingMessage): Promise<Answer> {
    const answer = this.#routeOf(url);
    return answer === undefined ? plain(404, "page not found") : await answer();
  }

  #routeOf(path: string): (() => Answer | Promise<Answer>) | undefined {
    const name = path.replace(/^\/v\d+\.\d+(?=\/)/, "").replace(/\?.*$/, "");
    return Object.hasOwn(this.#routes, name) ? this.#routes[name] : undefined;
  }

  #readinessProblems(): readonly string[] {
    const { membership } = this.#options;
    const worker = membership.node?.worker;
    const manager = membership.node?.manager;
    return readinessProblems({
      swarm: membership.status(),
      ...(manager?.hasLeader === false && { leaderProblem: manager.whyUnavailable().message }),
      ...(worker && { session: worker.session }),
      ...(worker?.engineHealth && { engine: worker.engineHealth }),
    });
  }
}

function plain(status: number, text: string): Answer {
  return { status, contentType: TEXT, text: `${text}\n` };
}
