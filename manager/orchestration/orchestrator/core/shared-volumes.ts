/** Services that mount the same local volume. Only those with one task can share its content. */
import { localVolumes } from "../../../../shared/model/local-volumes.js";
import type { Service } from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";
import { hasPlaceholders, sourcesOf } from "../../../volumes/core/mounts.js";
import { VolumeIndex } from "../../../volumes/core/volume-index.js";
import type { SlotVolumes } from "../../scheduler/core/slot-volumes.js";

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
