/**
 * The key of a volume's record and backups is the volume's name, with a suffix if the name is not enough:
 * `data@2` is the volume of one replica, and `data@replicated` is the data that all members hold.
 */

/** Ends the key of the backups of replicated data, which belong to none of the members' volumes. */
export const REPLICATED_SUFFIX = "@replicated";

/** The key without its suffix. */
export function volumeNameOf(key: string): string {
  return key.replace(/@.*/, "");
}
