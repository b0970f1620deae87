/**
 * `/networks`: cluster networks, and those of the host's container engine. Lists contain both; a
 * name is resolved in the cluster first, then by the engine.
 */
import type { FastifyRequest } from "fastify";

import { olderVersion } from "../../../shared/docker-api/core/versioned-path.js";
import {
  NetworkCreateRequest,
  type NetworkSummary,
  NetworkUpdateRequest,
} from "../../../shared/docker-api/network.js";
import { NotAManagerError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { describeRequirement } from "../../../shared/model/engine-features.js";
import { type NetworkId, newId } from "../../../shared/model/ids.js";
import { PREDEFINED_NETWORKS } from "../../../shared/model/network.js";
import { waitUntilDetached } from "../../networks/attachments/wait-until-detached.js";
import { ignoredSettings } from "../../networks/core/ignored-settings.js";
import { showContainers, showNetwork } from "../../networks/core/show-network.js";
import { showNetworkUsage } from "../../networks/core/show-network-usage.js";
import { hostRanges } from "../../networks/host-ranges.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { requireRole } from "../access/core/api-client.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { showPredefinedNetwork } from "../core/predefined-network.js";
import { ENGINE_TIMEOUT_MS, requestEngine } from "../engine/request-engine.js";
import { isForwarded } from "../forwarding.js";
import { parseFilters } from "../lookup/core/filters.js";
import { findNetwork } from "../lookup/core/find-object.js";
import { idempotent, pathId, queryText, readJson } from "../request-input.js";
import { RawResponse, type Route, route } from "../route.js";
import { checkFreeInCluster, checkFreeInEngine } from "./check-name-free.js";
import { planAddSubnets, spansHosts } from "./core/network-changes.js";
import { createNetwork } from "./create-network.js";
import { encryptionRoutes } from "./encryption-routes.js";
import { inspectServed, withoutRemovedContainers } from "./host-networks.js";
import { clusterNetworks, engineNetworks, predefinedNetworks } from "./list-networks.js";
import { pruneRoutes } from "./prune-route.js";
import { checkNetworkFilters, NETWORK_FILTERS } from "./select-networks.js";

const IPV6_ONLY = { what: "a network without IPv4", apiMinor: 48, version: "1.48" };

export const networkRoutes: readonly Route[] = [
  route("GET /networks", {
    role: "viewer",
    handle: async (request, context) => {
      const filters = parseFilters(queryText(request, "filters"), NETWORK_FILTERS);
      checkNetworkFilters(filters);
      const ofCluster = await clusterNetworks(context, filters);
      const hasEngine = context.engine.socketPath !== undefined;
      // An engine adds no network of this scope, so a deployment need not fail while it is down.
      if (hasEngine && filters.get("scope")?.every((scope) => scope === "swarm") === true)
        return ofCluster;
      const { status, body } = await requestEngine(context.engine, {
        method: "GET",
        path: request.url,
      });
      if (status !== 200 || !Array.isArray(body)) return new RawResponse({ status, body });
      const all = body as readonly NetworkSummary[];
      return [
        ...(hasEngine ? engineNetworks(all) : predefinedNetworks(all, filters)),
        ...ofCluster,
      ];
    },
  }),

  route("GET /networks/:id", {
    role: "viewer",
    handle: async (request, context) => {
      const name = pathId(request);
      const scope = queryText(request, "scope");
      const isVerbose = ["1", "true"].includes(queryText(request, "verbose") ?? "");
      if (scope === "local" || scope === "global") return await passToEngine(context, request);
      if (PREDEFINED_NETWORKS.includes(name)) {
        if (scope !== "swarm") return await passToEngine(context, request);
        // It has the form of an engine's response, with `null` for an empty map.
        const body = await readCommitted(context, () => showPredefinedNetwork(name));
        return new RawResponse({ status: 200, body });
      }
      try {
        const { nodeId: self } = context.host.swarm.status();
        const { own, shown } = await readCommitted(context, (view) => {
          const network = findNetwork(view, name);
          const attached = view.attachments().filter(({ nodeId }) => nodeId === self);
          return {
            own: attached.map(({ containerId }) => containerId),
            shown: {
              ...showNetwork(view, network),
              Containers: showContainers(view, network),
              ...(isVerbose && showNetworkUsage(view, network)),
            },
          };
        });
        return {
          ...shown,
          Containers: await withoutRemovedContainers(context, shown.Containers, own),
        };
      } catch (error) {
        const served =
          error instanceof NotAManagerError ? await inspectServed(context, name) : undefined;
        if (served !== undefined) return served;
        if (scope === "swarm" || !mayBeLocal(error)) throw error;
        return await passToEngine(context, request);
      }
    },
  }),

  route("POST /networks/create", {
    // A network of the host's engine needs an administrator: `passToEngine` checks that.
    role: "operator",
    isRepeatable: true,
    body: NetworkCreateRequest,
    handle: async (request, context, reply) => {
      const sent = readJson(request);
      const { Name: name = "" } = sent;
      if (!spansHosts(sent)) {
        checkFreeInCluster(context, name);
        await checkLocalNetwork(context, sent);
        return await passToEngine(context, request);
      }
      if (!isForwarded(request) && !PREDEFINED_NETWORKS.includes(name))
        await checkFreeInEngine(context, name);
      const id = newId<NetworkId>(context.random);
      const Id = await writerFor(request, context).update<string>(
        (tx) => {
          createNetwork(tx, id, sent, context.random);
          return id;
        },
        idempotent(request, "create-network", (outcome) => outcome.objectId ?? ""),
      );
      reply.code(201);
      return { Id, Warning: ignoredSettings(sent) };
    },
  }),

  route("DELETE /networks/:id", {
    // A network of the host's engine needs an administrator: `passToEngine` checks that.
    role: "operator",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      const name = pathId(request);
      try {
        const { store } = context.host.manager();
        await waitUntilDetached(store, name, context.clock);
        await writerFor(request, context).update(
          (tx) => {
            tx.apply({ kind: "remove-network", networkId: findNetwork(tx.view, name).id });
          },
          idempotent(request, "remove-network", () => undefined),
        );
      } catch (error) {
        if (!mayBeLocal(error)) throw error;
        return await passToEngine(context, request);
      }
      reply.code(204);
      return undefined;
    },
  }),

  route("POST /skep/v1/networks/:id/update", {
    summary: 'Add subnets; body `{"AddSubnets": [{"Subnet": "10.8.0.0/24"}]}`',
    role: "operator",
    isRepeatable: true,
    body: NetworkUpdateRequest,
    handle: async (request, context) => {
      const { AddSubnets: added = [] } = readJson(request);
      await writerFor(request, context).update(
        (tx) => {
          tx.apply(
            planAddSubnets(
              tx.view,
              findNetwork(tx.view, pathId(request)),
              added,
              hostRanges(tx.view.nodes()),
            ),
          );
        },
        idempotent(request, "update-network", () => undefined),
      );
    },
  }),

  ...encryptionRoutes,
  ...pruneRoutes,
];

/** @throws MalformedRequestError the engine would ignore a part of the request */
async function checkLocalNetwork(
  { engine }: ApiContext,
  { EnableIPv4: hasIpv4 }: NetworkCreateRequest,
): Promise<void> {
  if (hasIpv4 !== false || engine.socketPath === undefined) return;
  const { apiVersion } = await engine.versions(ENGINE_TIMEOUT_MS);
  if (olderVersion(apiVersion, IPV6_ONLY.version) === IPV6_ONLY.version) return;
  throw new MalformedRequestError(
    `${describeRequirement(IPV6_ONLY)}, and the engine of this host has API ${apiVersion}`,
  );
}

/**
 * The network is not in the cluster's state, or this host cannot read that state; the engine may
 * have it.
 */
function mayBeLocal(error: unknown): boolean {
  return error instanceof NotFoundError || error instanceof NotAManagerError;
}

async function passToEngine(context: ApiContext, request: FastifyRequest): Promise<RawResponse> {
  const { text } = (request.body ?? { text: "" }) as { readonly text: string };
  const { method, url: path } = request;
  if (!["GET", "HEAD"].includes(method))
    requireRole(clientOf(request), "admin", "a network of the host's engine");
  const { status, body } = await requestEngine(context.engine, { method, path, body: text });
  return new RawResponse({ status, body });
}
