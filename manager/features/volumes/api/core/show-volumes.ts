/** The records of volumes as the API shows them, each with all its copies. */
import { Multimap } from "../../../../../shared/core/multimap.js";
import type { ClusterVolume, VolumeStatus } from "../../../../../shared/docker-api/volume.js";
import { NotFoundError } from "../../../../../shared/errors/cluster-error.js";
import { describeOtherKeys } from "../../../../scheduling/volumes/core/lookup/advice.js";
import {
  allVolumes,
  operationOf,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { hasOnlyHistory } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { showStandby, type StandbyAnswers } from "../../operations/core/standbys/show-standby.js";
import { listCopies } from "../../operations/core/user-requests/list-volumes.js";
import { groupOf } from "../../records/core/volume-group.js";
import { showEnded, showRunning, showSnapshot } from "./show-operations.js";

export function showVolumes(view: StoreView, answers?: StandbyAnswers): VolumeStatus[] {
  const copies = new Multimap<ClusterVolume>();
  for (const copy of listCopies(view, answers)) copies.add(copy.Key ?? "", copy);
  const volumes = allVolumes(view).filter(
    (volume) => !hasOnlyHistory(volume) || operationOf(view, volume.key) !== undefined,
  );
  return volumes.map((volume) => {
    const { backups, key, name, options, policy, slots } = volume;
    const Standby = showStandby(view, volume, answers);
    const running = operationOf(view, key);
    const [last] = backups.snapshots;
    return {
      Key: key,
      Name: name,
      Slots: slots,
      Group: groupOf(view, key).map((member) => member.key),
      Copies: copies.get(key),
      Options: options.driver,
      Labels: options.labels,
      ...(policy && { Policy: policy.settings }),
      ...(Standby && { Standby }),
      ...(last && { LastBackup: showSnapshot(last) }),
      ...(running && { Running: showRunning(running) }),
      History: backups.history.map(showEnded),
    };
  });
}

/**
 * @param reference the key of the volume, or the name of one of its copies
 * @throws NotFoundError
 */
export function showVolume(
  view: StoreView,
  reference: string,
  answers?: StandbyAnswers,
): VolumeStatus {
  const all = showVolumes(view, answers);
  const found =
    all.find(({ Key }) => Key === reference) ??
    all.find(({ Copies }) => Copies.some(({ Name }) => Name === reference));
  if (found === undefined)
    throw new NotFoundError("volume", reference, describeOtherKeys(view, reference));
  return found;
}
