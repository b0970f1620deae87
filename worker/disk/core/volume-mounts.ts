/** Finds the volumes that have a disk of their own. */

/** Network file systems are left out, because a call to a lost server blocks a thread for ever. */
const LOCAL_TYPES = ["ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs"];

/**
 * @param mounts the text of `/proc/self/mounts`
 * @returns the writable mount points within the directory `volumes` of one of `folders`
 */
export function volumeMounts(mounts: string, folders: readonly string[]): string[] {
  const found: string[] = [];
  for (const line of mounts.split("\n")) {
    const [, escaped = "", type = "", options = ""] = line.split(" ");
    const path = escaped.replaceAll("\\040", " ");
    // A pool of volumes with a standby reports its own room, and is mostly full by design.
    if (options.includes(",subvol=/copies/")) continue;
    const isVolume = folders.some((folder) => path.startsWith(`${folder}/volumes/`));
    if (isVolume && LOCAL_TYPES.includes(type) && options.startsWith("rw")) found.push(path);
  }
  return found.sort();
}
