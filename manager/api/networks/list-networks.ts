/** Selects the networks of a list: those of the cluster and those of this host. */
import type { NetworkSummary } from "../../../shared/docker-api/network.js";
import { FailedPreconditionError, NotAManagerError } from "../../../shared/errors/cluster-error.js";
import {
  ENGINE_NETWORK_LABEL,
  isRemoved,
  type Network,
  networkName,
} from "../../../shared/model/network.js";
import { showNetwork } from "../../networks/core/show-network.js";
import { expectUnused } from "../../store/core/apply/network.js";
import type { StoreView } from "../../store/core/view.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import type { Filters } from "../lookup/core/filters.js";
import { servedNetworks } from "./host-networks.js";
import { passesNetworkFilters } from "./select-networks.js";

/** The cluster's networks; on a host that is not a manager, those that it serves. */
export async function clusterNetworks(
  context: ApiContext,
  filters: Filters,
): Promise<readonly NetworkSummary[]> {
  try {
    return await readCommitted(context, (view) =>
      view
        .networks()
        .filter((network) => isSelected(view, network, filters))
        .map((network) => showNetwork(view, network)),
    );
  } catch (error) {
    if (error instanceof NotAManagerError) return servedNetworks(context, filters);
    throw error;
  }
}

function isSelected(view: StoreView, network: Network, filters: Filters): boolean {
  if (isRemoved(network)) return false;
  const { id: Id, spec } = network;
  const { Labels = {} } = spec;
  return passesNetworkFilters(
    filters,
    { Id, Name: networkName(spec), Driver: "overlay", Scope: "swarm", Labels },
    { type: "custom", isUsed: () => isUsed(view, network) },
  );
}

function isUsed(view: StoreView, network: Network): boolean {
  try {
    expectUnused(view, network);
    return false;
  } catch (error) {
    if (error instanceof FailedPreconditionError) return true;
    throw error;
  }
}

/**
 * Without the engine's copies of cluster networks, which are listed as cluster networks, and without
 * those of a Docker Swarm on the same host: services of Skep cannot use them.
 * @param all in the engine's response, which has its filters applied
 */
export function engineNetworks(all: readonly NetworkSummary[]): readonly NetworkSummary[] {
  return all.filter(
    ({ Labels: labels, Scope: scope }) =>
      labels?.[ENGINE_NETWORK_LABEL] === undefined && scope !== "swarm",
  );
}

/** @param all the predefined networks, as listed on a host without an engine */
export function predefinedNetworks(
  all: readonly NetworkSummary[],
  filters: Filters,
): readonly NetworkSummary[] {
  return all.filter((network) =>
    passesNetworkFilters(filters, network, { type: "builtin", isUsed: () => false }),
  );
}
