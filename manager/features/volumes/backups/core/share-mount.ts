/** Uses the mounts of a helper to distinguish a mounted share from the bare directory in its place. */
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import { usesPlugin } from "../../../../../shared/model/volumes/shared-volumes.js";
import { REPOSITORY_FOLDER } from "./helper-templates.js";

/** File systems that only one host can have mounted. */
const LOCAL_TYPES =
  /^(?:bcachefs|btrfs|erofs|exfat|ext[234]|f2fs|fuseblk|jfs|ntfs3?|overlay|ramfs|reiserfs|rootfs|squashfs|tmpfs|ubifs|vfat|xfs|zfs|autofs)$/;
/** The engine mounts this file from its own directory. */
const ENGINE_FILE = "/etc/hostname";

/** The positions of fields in a line of `mountinfo`. The type follows the field `-`. */
const FIELD = { device: 2, root: 3, mountPoint: 4 };

interface Mounted {
  readonly device: string;
  /** The directory of the file system that is mounted, with a slash at its end. */
  readonly root: string;
  readonly type: string;
}

/**
 * @param mountinfo as in proc_pid_mountinfo(5)
 * @returns why the path must be neither backed up nor overwritten; undefined if it has the share
 */
export function shareProblem(mountinfo: string, path: string, share: Mount): string | undefined {
  const own = mountedAt(mountinfo, path);
  const engine = mountedAt(mountinfo, ENGINE_FILE);
  const repository = mountedAt(mountinfo, REPOSITORY_FOLDER);
  const name = `volume ${share.Source ?? ""}`;
  if (own === undefined) return `the share of ${name} is not mounted`;
  // A plugin may attach a disk of a storage network, which has an ordinary file system.
  if (LOCAL_TYPES.test(own.type) && (!usesPlugin(share) || own.device === engine?.device))
    return `the share of ${name} is not mounted: its directory is on the node's own file system (${own.type})`;
  if (repository?.device === own.device && repository.root.startsWith(own.root))
    return `${name} contains the repository, which a restore would overwrite`;
  return undefined;
}

function mountedAt(mountinfo: string, path: string): Mounted | undefined {
  const fields = mountinfo
    .split("\n")
    .map((line) => line.split(" "))
    .findLast((line) => line[FIELD.mountPoint] === path);
  if (fields === undefined) return undefined;
  return {
    device: fields[FIELD.device] ?? "",
    root: (fields[FIELD.root] ?? "").replace(/\/?$/, "/"),
    type: fields[fields.indexOf("-") + 1] ?? "",
  };
}
