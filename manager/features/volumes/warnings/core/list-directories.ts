/** The hosts, services and paths of directories, as sorted lists for messages. */
import type { SlotDirectory } from "../../../../scheduling/volumes/core/directories/mounted-directories.js";
import { parseSlot } from "../../../../scheduling/volumes/core/model/mounts.js";

export function hostsOf(all: readonly SlotDirectory[]): string {
  return listOf(all.map(({ hostname }) => hostname));
}

export function ownersOf(all: readonly SlotDirectory[]): string {
  return listOf(all.map(({ slot }) => parseSlot(slot).owner));
}

export function pathsOf(all: readonly SlotDirectory[]): string {
  return listOf(all.map(({ path }) => path));
}

export function listOf(texts: readonly string[]): string {
  return [...new Set(texts)].sort().join(", ");
}
