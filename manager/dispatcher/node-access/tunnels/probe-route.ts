/** Asks the agent of a node to request a route through the node's router. */
import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";

import { NODE_ROUTE_PROBE_PATH, type RouteProbe } from "../../../../shared/docker-api/routes.js";
import { isBug } from "../../../../shared/errors/bugs.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Tunnels } from "./tunnels.js";

/** This is longer than the agent's requests to its router and to a task may take. */
const AGENT_TIMEOUT_MS = 20_000;

export async function probeRoute(
  tunnels: Pick<Tunnels, "open">,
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
  tunnels: Pick<Tunnels, "open">,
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
