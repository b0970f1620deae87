/** The network file systems of a host, for its description. */
import {
  AUTOMOUNT_TYPE,
  containsPath,
  isNetworkType,
} from "../../../shared/model/volumes/host-directories.js";

/** The node's description must fit into a command. */
const MOUNTS_MAX = 200;

/** The position of the mount point in a line. The type follows the field `-`. */
const MOUNT_POINT_FIELD = 4;

/** The engine mounts shares for single containers, and these come and go with their tasks. */
const OF_CONTAINERS = /\/volumes\/[^/]+\/_data$|\/plugins\/[0-9a-f]{64}\/|^\/proc\//;

/**
 * Returns the type of each mount point that has a network file system or an automounter, or that lies within one.
 * Beyond the limit it returns none, because a missing local one would pass for a part of the share around it.
 * @param mountinfo as in proc_pid_mountinfo(5)
 */
export function networkMounts(mountinfo: string): Record<string, string> {
  const types = new Map<string, string>();
  for (const fields of mountinfo.split("\n").map((line) => line.split(" "))) {
    const path = unescaped(fields[MOUNT_POINT_FIELD] ?? "");
    const type = fields[fields.indexOf("-") + 1];
    // A later mount hides an earlier one at the same path.
    if (path.startsWith("/") && type !== undefined && !OF_CONTAINERS.test(path))
      types.set(path, type);
  }
  const shares = [...types].filter(([, type]) => isNetworkType(type) || type === AUTOMOUNT_TYPE);
  const reported = [...types].filter(([path]) =>
    shares.some(([share]) => containsPath(share, path)),
  );
  return reported.length > MOUNTS_MAX ? {} : Object.fromEntries(reported);
}

/** The kernel writes a space, a tab, a line break and a backslash in octal. */
function unescaped(path: string): string {
  return path.replaceAll(/\\([0-7]{3})/g, (_escape, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}
