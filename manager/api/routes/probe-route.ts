/** `GET /skep/v1/nodes/:id/route-probe?url=URL` lets the node try a route. An extension to Docker's API. */
import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";

import type { FastifyInstance } from "fastify";

import { NODE_ROUTE_PROBE_PATH, type RouteProbe } from "../../../shared/docker-api/routes.js";
import { isBug } from "../../../shared/errors/bugs.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { findNode } from "../core/find-object.js";
import { pathId, queryText } from "../request-input.js";
import { serve } from "../route-handler.js";

/** Longer than the agent's requests to its router and to a task. */
const AGENT_TIMEOUT_MS = 20_000;

export function serveRouteProbe(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/nodes/:id/route-probe", async (request): Promise<RouteProbe> => {
    const url = queryText(request, "url");
    if (url === undefined) throw new InvalidArgumentError("the parameter url must name a route");
    const { id } = await readCommitted(context, (view) => findNode(view, pathId(request)));
    return await probeRoute(context.host.manager().tunnels, id, url);
  });
}

export async function probeRoute(
  tunnels: ApiManager["tunnels"],
  nodeId: NodeId,
  url: string,
): Promise<RouteProbe> {
  try {
    return await askAgent(tunnels, nodeId, url);
  } catch (error) {
    if (isBug(error)) throw error;
    return { Outcome: "untried", Problem: (error as Error).message };
  }
}

async function askAgent(
  tunnels: ApiManager["tunnels"],
  nodeId: NodeId,
  url: string,
): Promise<RouteProbe> {
  const socket = await tunnels.open(nodeId, "messages");
  try {
    const path = `${NODE_ROUTE_PROBE_PATH}?url=${encodeURIComponent(url)}`;
    const signal = AbortSignal.timeout(AGENT_TIMEOUT_MS);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get({ path, signal, createConnection: () => socket }, resolve).on("error", reject);
    });
    if (response.statusCode === 200) return (await json(response)) as RouteProbe;
    return { Outcome: "untried", Problem: "it has no router, or an earlier release of Skep" };
  } finally {
    socket.destroy();
  }
}
