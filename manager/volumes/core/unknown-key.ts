/** Advice for a key that no volume has. Keys cannot be guessed, because any slot may have the plain name. */
import type { Volume } from "../../../shared/records/volume.js";
import type { StoreView } from "../../store/core/view.js";
import { currentCopy } from "./current-copy.js";
import { backupKeyOf, findVolume, volumesNamed } from "./read-volumes.js";
import { nameOfKey } from "./volume-state.js";

/** A service can have hundreds of replicas. */
const KEYS_SHOWN = 10;

/** Names the keys of the volumes with the same name. Undefined if there are none, or if the key exists. */
export function describeOtherKeys(view: StoreView, key: string): string | undefined {
  const name = nameOfKey(key);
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
