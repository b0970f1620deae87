/** Predicts what standbys and backups can do for the volumes of lost nodes. */
import { NS_PER_MS } from "../../../../shared/core/time.js";
import type { LostVolume } from "../../../../shared/docker-api/drill.js";
import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import type { StoreView } from "../../../store/core/view.js";
import { recoveryOf } from "../../volumes/operations/core/replace/recovery-outlook.js";

/** Only a current copy is shown with its last backup, because a kept copy has other content than the volume's backups. */
export function lostVolume(copy: ClusterVolume): LostVolume {
  const { Hostname: Node, LastBackupAt: BackupAt, Name, Role, Tasks } = copy;
  return { Name, Node, Tasks, ...(Role === "current" && BackupAt !== undefined && { BackupAt }) };
}

/** @param view the state after the loss, and after the other tasks have moved */
export function predictRecovery(
  view: StoreView,
  { Key, Recovery, Role }: ClusterVolume,
): Pick<LostVolume, "NoRecovery" | "Recovery"> {
  if (Key === undefined || Role !== "current" || Recovery === undefined) return {};
  const recovery = recoveryOf(view, Key);
  if (recovery.kind === "waits") return { NoRecovery: recovery.reason };
  const node = view.node(recovery.nodeId);
  const To = node ? nodeHostname(node) : recovery.nodeId;
  if (recovery.kind === "switches") return { Recovery: { After: 0, To, FromStandby: true } };
  return { Recovery: { After: recovery.afterMs * NS_PER_MS, To } };
}
