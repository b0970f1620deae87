/**
 * Counts the requests in a router's log by route, and by revision while a service has canaries. Only the
 * routes of the table have counts, so no request can add to their number.
 */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { OverlayNetwork } from "../../../shared/model/node-networks.js";
import { routeAddress } from "../../../shared/model/route.js";
import type { RouterReport, ServedRoute } from "../../../shared/model/route-table.js";
import {
  CLIENT_GROUPS,
  LATENCY_BOUNDS_MS,
  NO_TRAFFIC,
  type RevisionTraffic,
  type RouteTraffic,
  type Traffic,
} from "../../../shared/model/traffic.js";
import { SlowTasks } from "./slow-tasks.js";

export interface RouteTotal extends RouteTraffic {
  /** The sum of the latencies. */
  readonly latencyMs: number;
}

interface LoggedRequest {
  /** The duration is in seconds. */
  readonly duration?: number;
  readonly status?: number;
  readonly route?: string;
  readonly task?: string;
  /** A hash of the address, in hexadecimal digits. */
  readonly failed_client?: string;
}

interface Counts {
  requests: number;
  errors: number;
  errorsByClient?: number[];
  latencyMs: number;
  readonly latencies: number[];
}

interface CountedRoute {
  readonly address: string;
  readonly total: Counts;
}

interface CountedRevision extends Pick<RevisionTraffic, "revision" | "serviceId"> {
  readonly total: Counts;
}

/** With a report each second, 5,000 busy routes take turns within 20 s. */
export const ROUTES_PER_REPORT = 250;

const SWITCHING_PROTOCOLS = 101;

export class TrafficCounter {
  readonly slowTasks = new SlowTasks();
  #routes = new Map<string, CountedRoute>();
  /** The route that has waited longest comes first. */
  readonly #unreported = new Map<CountedRoute, Counts>();
  readonly #revisions = new Map<string, CountedRevision>();
  #withCanaries: ReadonlySet<ServiceId> = new Set();

  get totals(): RouteTotal[] {
    return [...this.#routes.values()].map(({ address, total }) => ({
      address,
      latencyMs: total.latencyMs,
      ...copyOf(total),
    }));
  }

  get hasUnreported(): boolean {
    return this.#unreported.size > 0;
  }

  /** Drops the counts of other routes, and of canaries that have ended. */
  countFor(routes: readonly ServedRoute[]): void {
    this.#routes = new Map(
      routes
        .map(routeAddress)
        .map((address) => [address, this.#routes.get(address) ?? { address, total: noCounts() }]),
    );
    this.#withCanaries = new Set(
      routes.filter(({ canary }) => canary).map(({ serviceId }) => serviceId),
    );
    for (const [key, { serviceId }] of this.#revisions)
      if (!this.#withCanaries.has(serviceId)) this.#revisions.delete(key);
  }

  /** @param networks have the tasks to which the lines refer */
  add(lines: readonly string[], networks: readonly OverlayNetwork[]): void {
    const revisions = this.#revisionsByTask(networks);
    for (const line of lines) {
      const {
        failed_client: client = "",
        duration = 0,
        route: address = "",
        status = 0,
        task = "",
      } = parseLine(line);
      const route = this.#routes.get(address);
      if (route === undefined) continue;
      if (!this.#unreported.has(route)) this.#unreported.set(route, noCounts());
      const request = { client, status, task, durationMs: duration * SECOND_MS };
      if (status !== SWITCHING_PROTOCOLS && duration > 0) this.slowTasks.observe(request);
      for (const counts of [route.total, this.#unreported.get(route), revisions.get(task)])
        if (counts !== undefined) count(counts, request);
    }
  }

  /** A request is in the `routeTraffic` of only one report. */
  takeReport(): Required<Pick<RouterReport, "routeTraffic" | "traffic">> {
    const taken = [...this.#unreported].slice(0, ROUTES_PER_REPORT);
    for (const [route] of taken) this.#unreported.delete(route);
    return {
      routeTraffic: taken.map(([{ address }, counts]) => ({ address, ...copyOf(counts) })),
      traffic: [...this.#revisions.values()]
        .filter(({ total }) => total.requests > 0)
        .map(({ total, ...revision }) => ({ ...revision, ...copyOf(total) })),
    };
  }

  /** Returns the counts of each task's revision, by the address of the task. */
  #revisionsByTask(networks: readonly OverlayNetwork[]): ReadonlyMap<string, Counts> {
    const byTask = new Map<string, Counts>();
    if (this.#withCanaries.size === 0) return byTask;
    for (const { addresses, routed } of networks.flatMap(({ endpoints }) => endpoints)) {
      if (routed === undefined || !this.#withCanaries.has(routed.serviceId)) continue;
      const { revision, serviceId } = routed;
      const key = `${serviceId} ${revision}`;
      const counted = this.#revisions.get(key) ?? { serviceId, revision, total: noCounts() };
      this.#revisions.set(key, counted);
      for (const address of addresses) byTask.set(address, counted.total);
    }
    return byTask;
  }
}

/** Caddy adds other fields, depending on the placeholders that a request has used. */
function parseLine(line: string): LoggedRequest {
  try {
    return (JSON.parse(line) as LoggedRequest | null) ?? {};
  } catch {
    // A full file system cuts lines short.
    return {};
  }
}

function noCounts(): Counts {
  return { requests: 0, errors: 0, latencyMs: 0, latencies: [...NO_TRAFFIC.latencies] };
}

function copyOf({ errors, errorsByClient, latencies, requests }: Counts): Traffic {
  return {
    requests,
    errors,
    latencies: [...latencies],
    ...(errorsByClient && { errorsByClient: [...errorsByClient] }),
  };
}

function count(
  counts: Counts,
  {
    client,
    durationMs,
    status,
  }: { readonly client: string; readonly durationMs: number; readonly status: number },
): void {
  counts.requests++;
  if (status >= 500) countError(counts, client);
  // The duration of a WebSocket is no latency, and Caddy logs none for a stream that its client has left.
  if (status === SWITCHING_PROTOCOLS || durationMs === 0) return;
  const bucket = LATENCY_BOUNDS_MS.findLastIndex((boundMs) => durationMs > boundMs) + 1;
  counts.latencies[bucket] = (counts.latencies[bucket] ?? 0) + 1;
  counts.latencyMs += durationMs;
}

function countError(counts: Counts, client: string): void {
  counts.errors++;
  const group = Number.parseInt(client, 16) % CLIENT_GROUPS;
  // An error that a route's own directives have answered has no client.
  if (Number.isNaN(group)) return;
  counts.errorsByClient ??= Array.from({ length: CLIENT_GROUPS }, () => 0);
  counts.errorsByClient[group] = (counts.errorsByClient[group] ?? 0) + 1;
}
