/** Which images the receivers of volumes need, to start the services of those volumes. */
import type { NodeId } from "../../../shared/model/ids.js";
import type { ImageRequest } from "../../../shared/model/image-request.js";
import { allSets, receiversOf } from "../../scheduling/volumes/core/lookup/standby-sets.js";
import { usersOf } from "../../scheduling/volumes/core/lookup/volume-users.js";
import type { StoreView } from "../../store/core/view.js";
import { canBePrefetched, requestWithLogins } from "./next-image.js";

export interface StandbyImage {
  readonly nodeId: NodeId;
  readonly request: ImageRequest;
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
