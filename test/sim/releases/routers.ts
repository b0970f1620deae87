/**
 * The routers of the simulated hosts, under steady requests. Tables and reports pass through the real sessions.
 * A request fails if its task has a defect, or if a database is down.
 */
import { Duplex } from "node:stream";

import {
  isServing,
  lingeringTasks,
} from "../../../manager/networks/state/core/service-endpoints.js";
import { NODE_ROUTE_PROBE_PATH, type RouteProbe } from "../../../shared/docker-api/routes.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import { NO_TRAFFIC } from "../../../shared/model/traffic.js";
import { spreadErrors } from "../../samples/traffic.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import type { ReleaseContext } from "./databases.js";
import { imageOf } from "./stack-state.js";
import { ADDRESS, withoutTag } from "./versions.js";

const REQUESTS_PER_REPORT = 20;
const CLIENTS = 4;
const ERROR_SHARES: Readonly<Record<string, number>> = {
  "web-breaks-a-page": 0.4,
  "web-breaks-most-pages": 0.7,
};

/** What a task answers at the root of its route. */
export function statusOf(context: ReleaseContext, image: string): number {
  const hasDatabases = context.hasDatabase && context.isOutsideDatabaseUp;
  return hasDatabases && withoutTag(image) !== "web-answers-500" ? 200 : 500;
}

export function reportTraffic(context: ReleaseContext, router: SimWorker): void {
  if (router.routes === undefined) return;
  const errors = Math.round(REQUESTS_PER_REPORT * errorShare(context, router));
  const counts = {
    requests: REQUESTS_PER_REPORT,
    errors,
    errorsByClient: spreadErrors(errors, CLIENTS),
  };
  router.reportRouter({
    sequence: router.routes.sequence,
    problem: "",
    refused: [],
    traffic: [],
    routeTraffic: [{ ...NO_TRAFFIC, ...counts, address: ADDRESS }],
  });
}

/** The tunnel answers one request: a probe of the route, or the inspection of a container. */
export function openTunnel(context: ReleaseContext, nodeId: NodeId): Promise<Duplex> {
  const router = context.worker(nodeId);
  if (router?.state.kind !== "connected")
    return Promise.reject(new UnavailableError("it has no connection to the leader"));
  const [task] = backendsOf(context, router);
  const probe: RouteProbe =
    task === undefined
      ? { Outcome: "failed", Problem: "the router answers 502" }
      : { Outcome: "answered", Status: statusOf(context, imageOf(context.view, task)) };
  const tunnel = new Duplex({
    read: () => undefined,
    write(request: Buffer, _encoding, done) {
      const body = JSON.stringify(request.includes(NODE_ROUTE_PROBE_PATH) ? probe : { State: {} });
      if (request.length > 0)
        tunnel.push(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      done();
    },
  });
  return Promise.resolve(tunnel);
}

function errorShare(context: ReleaseContext, router: SimWorker): number {
  const shares = backendsOf(context, router).map((task): number => {
    const image = imageOf(context.view, task);
    if (statusOf(context, image) !== 200) return 1;
    return ERROR_SHARES[withoutTag(image)] ?? 0;
  });
  return shares.length === 0 ? 1 : shares.reduce((sum, share) => sum + share) / shares.length;
}

function backendsOf(context: ReleaseContext, { name, routes }: SimWorker): Task[] {
  const route = routes?.routes[0];
  if (route === undefined) return [];
  const serving = context.view
    .tasksOfService(route.serviceId)
    .filter((task) => isServing(task) && context.runs(task));
  const lingering = lingeringTasks(serving);
  return serving
    .filter((task) => !lingering.has(task))
    .filter((task) => context.cluster.network.isOpen(name, task.nodeId ?? ""));
}
