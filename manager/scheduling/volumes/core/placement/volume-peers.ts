/** Services that mount the same local volume. Only those with one task can share its content. */
import type { Service } from "../../../../../shared/model/service.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";
import { VolumeIndex } from "../lookup/volume-index.js";
import { hasPlaceholders, sourcesOf } from "../model/mounts.js";
import type { SlotVolumes } from "./slot-volumes.js";

export interface VolumePeer {
  readonly service: Service;
  /** The volumes that both mount. */
  readonly volumes: readonly string[];
}

/** Names with placeholders are not compared. */
export function volumePeers(
  view: StoreView,
  { service: own, template }: Omit<SlotVolumes, "slot">,
): readonly VolumePeer[] {
  const names = new Set(localVolumes(template));
  const services = new Set([...names].flatMap((name) => view.index(VolumeIndex).servicesOf(name)));
  return [...services]
    .filter(({ id }) => id !== own.id)
    .map((service) => ({
      service,
      volumes: sourcesOf(view, service).filter((name) => names.has(name) && !hasPlaceholders(name)),
    }));
}
