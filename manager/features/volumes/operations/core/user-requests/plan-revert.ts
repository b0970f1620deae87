/** What a revert would do if it began now. */
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { VolumeCopy } from "../../../../../../shared/records/volume.js";
import { findDistributed } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { keptBackup } from "../distributed/request.js";
import { firstKey } from "../nodes/choose-node.js";
import { previewOperation } from "../request.js";
import { revertSources } from "../steps/sources.js";
import { type ChosenStandby, standbyToStart } from "../steps/start-standby.js";
import { copyToRevertTo, type RevertChoice } from "./choose-volume.js";

export interface RevertPreview {
  /** The keys of the volumes that the revert would change. */
  readonly volumes: string[];
  readonly warnings: string[];
  /** Replicated and shared data return to a backup. */
  readonly backup?: Snapshot | undefined;
  /** Any other volume returns to a kept copy. */
  readonly copy?: VolumeCopy | undefined;
  readonly standby?: ChosenStandby;
}

/** @throws what the revert would be refused with */
export function planRevert(view: StoreView, choice: RevertChoice): RevertPreview {
  const request = { operation: "revert" as const, ...copyToRevertTo(view, choice) };
  const { volumes, warnings } = previewOperation(view, request);
  if (request.fromStandby === true)
    return { volumes, warnings, standby: standbyToStart(view, firstKey(request)) };
  const data = findDistributed(view, request.volumes[0] ?? "");
  if (data !== undefined)
    return { volumes, warnings, backup: keptBackup(data.volume, request.copy) };
  const { sources } = revertSources(view, {
    ...request,
    by: "user",
    volumes: [...request.volumes],
  });
  return { volumes, warnings, copy: sources[0]?.kept };
}
