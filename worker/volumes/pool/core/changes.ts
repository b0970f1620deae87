/** Finds out from the generations of btrfs whether a copy has changed since a snapshot. */
import type { PoolContent } from "./layout.js";

/** A snapshot ends its transaction, so each later write gives the copy a higher generation. */
export function isUnchanged(
  { copies, snapshots }: PoolContent,
  wanted: { readonly key: string; readonly copyId: string; readonly previousId?: string },
): boolean {
  const copy = copies.get(wanted.copyId);
  const previous = snapshots.find(({ id, key }) => key === wanted.key && id === wanted.previousId);
  // The generation of a received snapshot, or of another copy's, says nothing about this copy.
  if (copy === undefined || previous?.parentUuid !== copy.uuid) return false;
  return copy.generation <= previous.createdGeneration;
}
