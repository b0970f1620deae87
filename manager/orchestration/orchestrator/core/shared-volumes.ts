/** Services that mount the same local volume. Only those with one task can share its content. */
import { isBackupHelper } from "../../../../shared/model/backup.js";
import { localVolumes, volumesStay } from "../../../../shared/model/local-volumes.js";
import type { Service } from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";
import type { SlotVolumes } from "../../scheduler/core/slot-volumes.js";

export interface VolumePeer {
  readonly service: Service;
  /** The volumes that both mount. */
  readonly volumes: readonly string[];
}

/** Reads all services. Names with placeholders are not compared. */
export function volumePeers(
  view: StoreView,
  { service: own, template }: Omit<SlotVolumes, "slot">,
): readonly VolumePeer[] {
  const names = new Set(localVolumes(template).filter((name) => !name.includes("{{")));
  if (names.size === 0) return [];
  return view.services().flatMap((service) => {
    const other = view.revision(service.id, service.revision)?.template ?? {};
    const volumes = localVolumes(other).filter((name) => names.has(name));
    const isPeer = volumes.length > 0 && service.id !== own.id && !isBackupHelper(service.frame);
    return isPeer ? [{ service, volumes }] : [];
  });
}

/** Whether the service's only task stays with its volumes. Otherwise each host has its own volume. */
export function hasOneCopy({ frame }: Service): boolean {
  const { Replicated: replicated, ReplicatedJob: job } = frame.Mode ?? {};
  const slots = replicated?.Replicas ?? job?.TotalCompletions ?? Infinity;
  return slots <= 1 && volumesStay(frame.Labels);
}
