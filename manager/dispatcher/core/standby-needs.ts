/** Which images and networks the receivers of volumes need, to start the services of those volumes. */
import type { NetworkId, NodeId } from "../../../shared/model/ids.js";
import type { ImageRequest } from "../../../shared/model/image-request.js";
import { standbyNetworks } from "../../allocation/core/standby-networks.js";
import {
  allSets,
  canHavePool,
  receiversOf,
} from "../../scheduling/volumes/core/lookup/standby-sets.js";
import { usersOf } from "../../scheduling/volumes/core/lookup/volume-users.js";
import type { StoreView } from "../../store/core/view.js";
import { canBePrefetched, requestWithLogins } from "./next-image.js";

export interface StandbyImage {
  readonly nodeId: NodeId;
  readonly request: ImageRequest;
}

export interface StandbyNetwork {
  readonly nodeId: NodeId;
  readonly networkId: NetworkId;
}

/** A service with several volumes is listed once for each. */
export function standbyImages(view: StoreView): StandbyImage[] {
  const images: StandbyImage[] = [];
  for (const volume of allSets(view).flat()) {
    const nodeIds = receiversOf(view, volume).filter(
      (id) => !view.node(id)?.description?.Disk?.Full,
    );
    for (const { service } of usersOf(view, volume)) {
      const { id: serviceId, revision } = service;
      const template = view.revision(serviceId, revision)?.template;
      if (template === undefined || !canBePrefetched(template)) continue;
      const request = requestWithLogins(view, { serviceId, revision, template });
      images.push(...nodeIds.map((nodeId) => ({ nodeId, request })));
    }
  }
  return images;
}

/** A node can create a network only once it has its own address there. */
export function addressedStandbyNetworks(view: StoreView): StandbyNetwork[] {
  const receivers = allSets(view)
    .flat()
    .flatMap((volume) => receiversOf(view, volume));
  const networks: StandbyNetwork[] = [];
  for (const nodeId of new Set(receivers)) {
    const node = view.node(nodeId);
    if (!canHavePool(node)) continue;
    const needed = standbyNetworks(view, nodeId);
    for (const { networkId } of node?.gateways ?? [])
      if (needed.has(networkId)) networks.push({ nodeId, networkId });
  }
  return networks;
}
