/** Counts the requests in a router's log by service and revision, while the service has canaries. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { OverlayNetwork, RoutedTask } from "../../../shared/model/node-networks.js";
import { LATENCY_BOUNDS_MS, type RevisionTraffic } from "../../../shared/model/traffic.js";

interface Counts extends RevisionTraffic {
  requests: number;
  errors: number;
  readonly latencies: number[];
}

const FIELDS = /"duration":([\d.e+-]+),"status":(\d+),.*"task":"([\d.]+)"/;
/** The duration of a WebSocket is no latency. */
const SWITCHING_PROTOCOLS = 101;

export class TrafficCounter {
  readonly #counts = new Map<string, Counts>();
  #services: ReadonlySet<ServiceId> = new Set();

  get traffic(): RevisionTraffic[] {
    return [...this.#counts.values()].map((one) => ({ ...one, latencies: [...one.latencies] }));
  }

  get isIdle(): boolean {
    return this.#services.size === 0;
  }

  /** Forgets all other services. */
  countFor(services: ReadonlySet<ServiceId>): void {
    this.#services = services;
    for (const [key, { serviceId }] of this.#counts)
      if (!services.has(serviceId)) this.#counts.delete(key);
  }

  /** @param networks have the tasks to which the lines refer */
  add(lines: readonly string[], networks: readonly OverlayNetwork[]): void {
    const tasks = new Map<string, RoutedTask>();
    for (const { addresses, routed } of networks.flatMap(({ endpoints }) => endpoints))
      if (routed !== undefined && this.#services.has(routed.serviceId))
        for (const address of addresses) tasks.set(address, routed);
    for (const line of lines) {
      const [, seconds, status, address = ""] = FIELDS.exec(line) ?? [];
      const task = tasks.get(address);
      if (task !== undefined) this.#count(task, Number(status), Number(seconds) * SECOND_MS);
    }
  }

  #count({ revision, serviceId }: RoutedTask, status: number, durationMs: number): void {
    const key = `${serviceId} ${revision}`;
    const latencies = (): number[] => [...LATENCY_BOUNDS_MS.map(() => 0), 0];
    const counts = this.#counts.get(key) ?? {
      serviceId,
      revision,
      requests: 0,
      errors: 0,
      latencies: latencies(),
    };
    this.#counts.set(key, counts);
    counts.requests++;
    if (status >= 500) counts.errors++;
    if (status === SWITCHING_PROTOCOLS) return;
    const bucket = LATENCY_BOUNDS_MS.findLastIndex((boundMs) => durationMs > boundMs) + 1;
    counts.latencies[bucket] = (counts.latencies[bucket] ?? 0) + 1;
  }
}
