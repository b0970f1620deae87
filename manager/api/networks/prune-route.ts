/**
 * `POST /networks/prune`: removes the unused networks of the cluster and of this host's engine. A
 * host that is not a manager removes only its own.
 */
import type { FastifyRequest } from "fastify";

import { NotAManagerError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import {
  ENGINE_NETWORK_LABEL,
  isIngress,
  isRemoved,
  type Network,
  networkName,
} from "../../../shared/model/network.js";
import { CLIENT_HEADER } from "../access/api-client.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { parseUntil } from "../core/parse-until.js";
import { requestEngine } from "../engine/request-engine.js";
import { type Filters, parseFilters, passesLabels } from "../lookup/core/filters.js";
import { queryText } from "../request-input.js";
import { RawResponse, type Route, route } from "../route.js";

const FILTERS = ["label", "label!", "until"] as const;
const REMOVED = 204;
const SERVER_ERROR_MIN = 500;

export const pruneRoutes: readonly Route[] = [
  route("POST /networks/prune", {
    role: "admin",
    handle: async (request, context) => {
      const filters = parseFilters(queryText(request, "filters"), FILTERS);
      const ofCluster = await pruneCluster(request, await candidates(context, filters));
      const { status, body } = await pruneEngine(context, filters);
      if (status !== 200) return new RawResponse({ status, body });
      const { NetworksDeleted: ofEngine } = body as { NetworksDeleted?: readonly string[] | null };
      const all = [...(ofEngine ?? []), ...ofCluster];
      return { NetworksDeleted: all };
    },
  }),
];

/** The ingress network is removed only by name, as in Docker. */
async function candidates(context: ApiContext, filters: Filters): Promise<readonly Network[]> {
  const limits = (filters.get("until") ?? []).map((text) =>
    parseUntil(text, context.clock.wallMs()),
  );
  const isSelected = (network: Network): boolean => {
    const { createdAtMs, spec } = network;
    return (
      !isRemoved(network) &&
      !isIngress(network) &&
      limits.every((untilMs) => createdAtMs <= untilMs) &&
      passesLabels(filters, "label", spec.Labels) &&
      !(filters.get("label!") ?? []).some((label) =>
        passesLabels(new Map([["label", [label]]]), "label", spec.Labels),
      )
    );
  };
  try {
    return await readCommitted(context, (view) => view.networks().filter(isSelected));
  } catch (error) {
    if (error instanceof NotAManagerError) return [];
    throw error;
  }
}

/**
 * Removes each network by a request of its own, which is refused for a network in use and reaches
 * the leader from any manager.
 */
async function pruneCluster(
  { headers, server }: FastifyRequest,
  networks: readonly Network[],
): Promise<readonly string[]> {
  const { "user-agent": agent = "", [CLIENT_HEADER]: client = "" } = headers;
  const passedOn = { "user-agent": agent, [CLIENT_HEADER]: String(client) };
  const removed = await Promise.all(
    networks.map(async ({ id, spec }) => {
      const url = `/networks/${id}?scope=swarm`;
      const answer = await server.inject({ method: "DELETE", url, headers: passedOn });
      if (answer.statusCode >= SERVER_ERROR_MIN)
        throw new UnavailableError(`network ${networkName(spec)} (${id}): ${answer.body.trim()}`);
      return answer.statusCode === REMOVED ? [networkName(spec)] : [];
    }),
  );
  return removed.flat();
}

/** Except for the engine's copies of cluster networks, which tasks may be about to use. */
async function pruneEngine(
  { engine }: ApiContext,
  filters: Filters,
): Promise<{ readonly status: number; readonly body: unknown }> {
  if (engine.socketPath === undefined) return { status: 200, body: {} };
  const all = { ...Object.fromEntries(filters) };
  const excluded = [...(filters.get("label!") ?? []), ENGINE_NETWORK_LABEL];
  const query = { filters: JSON.stringify({ ...all, "label!": excluded }) };
  return await requestEngine(engine, { method: "POST", path: "/networks/prune", query });
}
