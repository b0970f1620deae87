/**
 * The commands and keys that messages advise for a volume. Users cannot guess keys, because any slot may have the plain
 * name. A key alone is not always enough either: that plain name also stands for all replicas and for their replicated data.
 */
import { preferring } from "../../../../../shared/core/choose.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../../shared/model/node.js";
import { shortCopyId } from "../../../../../shared/model/volumes/volume-words.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { currentCopy, recordNameOf } from "../model/volume-state.js";
import { backupKeyOf, findVolume, sameNameVolumes, volumesNamed } from "./read-volumes.js";
import { tasksOfVolume } from "./volume-users.js";

/** A service can have hundreds of replicas. */
const KEYS_SHOWN = 10;

/** @param copy a kept copy of the volume */
export function revertCommand(view: StoreView, volume: Volume, copy: VolumeCopy): string {
  const isReplacedLast = volume.copies.every(
    (other) =>
      other.id === copy.id ||
      other.role !== "kept" ||
      other.snapshot !== undefined ||
      (other.replacedAtMs ?? 0) < (copy.replacedAtMs ?? 0),
  );
  const isClear =
    isReplacedLast &&
    copy.snapshot === undefined &&
    volume.memberOf === undefined &&
    !sharesName(view, volume);
  const choice = isClear ? "" : `--copy ${shortCopyId({ CopyID: copy.id })} `;
  return `\`skep volume revert ${choice}${volume.key}\``;
}

/**
 * The commands that start a standby of a lost primary, whatever its age. A revert alone would start no task on a node that is
 * paused or drained.
 * @param node the standby, or a former one
 */
export function adviseStart(view: StoreView, volume: Volume, node: Node): string {
  const home = currentCopy(volume)?.hostname;
  const from = home !== undefined && sharesName(view, volume) ? `--node ${home} ` : "";
  const revert = `\`skep volume revert --standby ${from}${volume.key}\``;
  if (nodeAvailability(node) === "active") return revert;
  const activation = `\`skep node update --availability active ${nodeHostname(node)}\``;
  const condition = node.id === volume.standby?.node?.id ? ", unless it starts by itself," : "";
  return `${activation} and then${condition} ${revert}`;
}

/** @param target a host name, or a placeholder */
export function moveCommand(view: StoreView, volume: Volume, target: string): string {
  const home = currentCopy(volume)?.hostname;
  const from = home !== undefined && sharesName(view, volume) ? `--node ${home} ` : "";
  const needsConsent = volume.standby?.node === undefined && tasksOfVolume(view, volume).length > 0;
  const stop = needsConsent ? "--stop " : "";
  return `\`skep volume move ${stop}${from}--to ${target} ${volume.key}\``;
}

/**
 * A node has room for only one volume of a name, and another replica may have started beside the kept copy.
 * @returns the words that precede the revert in an advice, which are empty if no volume is in the way
 */
export function moveBeforeRevert(view: StoreView, { name }: Volume, kept: VolumeCopy): string {
  const other = sameNameVolumes(view, name).byNode.get(kept.nodeId);
  if (other?.copy.role !== "current") return "";
  return `${moveCommand(view, other.volume, "NODE")} and then `;
}

/** The kept copy that was replaced last. Copies on nodes that are ready come first, and the snapshots before releases last. */
export function lastKeptCopy(view: StoreView, { copies }: Volume): VolumeCopy | undefined {
  const kept = copies
    .filter(({ nodeId, role }) => role === "kept" && view.node(nodeId) !== undefined)
    .sort((a, b) => (b.replacedAtMs ?? 0) - (a.replacedAtMs ?? 0))
    .sort(preferring(({ snapshot }) => snapshot === undefined));
  return kept.find(({ nodeId }) => view.node(nodeId)?.status.state === "ready") ?? kept[0];
}

function sharesName(view: StoreView, { name }: Volume): boolean {
  return volumesNamed(view, name).length > 1;
}

/** Names the keys of the volumes with the same name. Undefined if there are none, or if the key exists. */
export function describeOtherKeys(view: StoreView, key: string): string | undefined {
  const name = recordNameOf(key);
  const volumes = volumesNamed(view, name);
  if (volumes.length === 0 || findVolume(view, key) !== undefined) return undefined;
  const keys = volumes.slice(0, KEYS_SHOWN).map(describeKey);
  if (volumes.length > KEYS_SHOWN) keys.push(`and ${volumes.length - KEYS_SHOWN} more`);
  const list = `These keys exist: ${keys.join(", ")}`;
  if (backupKeyOf(view, name) === name) return list;
  return `${list}. In backups, restores and reverts, ${name} alone means the data of all members. To revert, move or remove one member's volume, add --node`;
}

function describeKey(volume: Volume): string {
  const copy = currentCopy(volume);
  const place = copy === undefined ? "without a current copy" : `on ${copy.hostname}`;
  const slots = volume.slots.length === 0 ? "" : `${volume.slots.join(" and ")} `;
  return `${volume.key} (${slots}${place})`;
}
