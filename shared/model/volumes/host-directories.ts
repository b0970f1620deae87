/** The directories of its host that a task mounts, and the file systems on which they lie. */
import type { Mount } from "../../docker-api/mount.js";
import type { NodeDescription } from "../../docker-api/node-spec.js";
import type { ServiceSpec } from "../../docker-api/service-spec.js";
import type { TaskSpec } from "../../docker-api/task-spec.js";
import type { Labels } from "../settings/setting.js";
import { DIRECTORIES } from "../settings/table/volumes.js";
import { isLocalVolume, isPerTask } from "./local-volumes.js";
import { isSharedMount } from "./shared-volumes.js";

export interface HostDirectory {
  /** The path may have placeholders. It can also name a single file. */
  readonly path: string;
  readonly isWritten: boolean;
}

/** Every host has these paths, and a task expects no particular content in them. */
const OF_EVERY_HOST = [
  /^\/(?:dev|proc|sys|lib\/modules|usr\/share\/zoneinfo|tmp\/\.X11-unix)(?:\/|$)/,
  /\.sock(?:et)?$/,
  /^(?:\/var)?\/run\/(?:dbus|systemd|udev)(?:\/|$)/,
  /^\/etc\/(?:localtime|timezone|hostname|hosts|machine-id|os-release|resolv\.conf|passwd|group)$/,
  /^\/etc\/ssl\/certs(?:\/ca-certificates\.crt)?$/,
  /^(?:\/|\/tmp|\/var\/log|\/var\/lib\/docker(?:\/containers|\/volumes)?)$/,
];

/** The types of `/proc/self/mountinfo` whose files are on a server, or replicated among hosts. */
const NETWORK_TYPES = [
  /^(?:afs|beegfs|ceph|cifs|gfs2|glusterfs|gpfs|lustre|nfs4?|ocfs2|pvfs2|smb3|smbfs|wekafs)$/,
  /^fuse\.(?:blobfuse2?|ceph|ceph-fuse|gcsfuse|geesefs|glusterfs|goofys|juicefs|lizardfs|mfs)$/,
  /^fuse\.(?:moosefs|mountpoint-s3|rclone|s3fs|seaweedfs|sshfs)$/,
];

/** The type of a mount point at which the first access mounts another file system. */
export const AUTOMOUNT_TYPE = "autofs";

const directoriesOfTemplate = new WeakMap<TaskSpec, readonly HostDirectory[]>();

/** The directories of the template whose content may differ between hosts, and outlasts a task. */
export function hostDirectories(template: TaskSpec = {}): readonly HostDirectory[] {
  const mounts = template.ContainerSpec?.Mounts;
  if (mounts === undefined) return [];
  const known = directoriesOfTemplate.get(template);
  if (known !== undefined) return known;
  const directories = new Map<string, HostDirectory>();
  for (const mount of mounts) {
    const path = directoryOf(mount);
    if (path === undefined || isPerTask(path)) continue;
    const isWritten = mount.ReadOnly !== true || directories.get(path)?.isWritten === true;
    directories.set(path, { path, isWritten });
  }
  directoriesOfTemplate.set(template, [...directories.values()]);
  return [...directories.values()];
}

/** Leaves out the directories that the service's labels declare to be the same everywhere. */
export function unsharedDirectories(
  template: TaskSpec | undefined,
  labels: Labels | undefined,
): readonly HostDirectory[] {
  const directories = hostDirectories(template);
  if (directories.length === 0) return [];
  const { shared = [] } = DIRECTORIES.read(labels);
  return directories.filter(
    ({ path }) => !shared.some((outer) => containsPath(normalPath(outer), path)),
  );
}

/** The paths that the labels declare to be shared, and that contain no directory which the template mounts. */
export function unmatchedSharedPaths(template: TaskSpec, labels: Labels | undefined): string[] {
  const { shared = [] } = DIRECTORIES.read(labels);
  const sources = (template.ContainerSpec?.Mounts ?? [])
    .map((mount) => directoryOf(mount) ?? mount.Source ?? "")
    .filter((source) => source.startsWith("/"));
  return shared.filter(
    (outer) => !sources.some((source) => containsPath(normalPath(outer), normalPath(source))),
  );
}

/** The path of the host that a mount depends on, if its content may differ between hosts. */
export function directoryOf(mount: Mount): string | undefined {
  if (isSharedMount(mount)) return undefined;
  const driver = mount.VolumeOptions?.DriverConfig ?? {};
  const device = isLocalVolume(driver) ? undefined : driver.Options?.["device"];
  const given = (mount.Type ?? "bind") === "bind" ? mount.Source : device;
  if (given?.startsWith("/") !== true) return undefined;
  const path = normalPath(given);
  return OF_EVERY_HOST.some((pattern) => pattern.test(path)) ? undefined : path;
}

/** Gives a service of `skep deploy` its default, which Docker Swarm does not have. */
export function withStayingDirectories(spec: ServiceSpec): ServiceSpec {
  const isGlobal = (spec.Mode?.Global ?? spec.Mode?.GlobalJob) !== undefined;
  if (isGlobal || hostDirectories(spec.TaskTemplate).length === 0) return spec;
  return { ...spec, Labels: { [DIRECTORIES.labels.stay]: "true", ...spec.Labels } };
}

/** Whether `inner` is `outer`, or lies within it. */
export function containsPath(outer: string, inner: string): boolean {
  return outer === inner || outer === "/" || inner.startsWith(`${outer}/`);
}

/** Whether tasks that mount these paths on one host have files in common. */
export function pathsOverlap(a: string, b: string): boolean {
  return containsPath(a, b) || containsPath(b, a);
}

function normalPath(path: string): string {
  const names: string[] = [];
  for (const name of path.split("/")) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(name);
  }
  return `/${names.join("/")}`;
}

export function isNetworkType(type: string): boolean {
  return NETWORK_TYPES.some((pattern) => pattern.test(type));
}

/** A host that reports nothing, as those of earlier releases do, counts as having the path on its own disk. */
export function isOnNetwork(description: NodeDescription | undefined, path: string): boolean {
  return isNetworkType(typeAt(description, path));
}

/** Whether a task that mounts the path can expect to find a network file system there. */
export function canReachNetwork(description: NodeDescription | undefined, path: string): boolean {
  return isOnNetwork(description, path) || typeAt(description, path) === AUTOMOUNT_TYPE;
}

/** Whether the host has found that a symbolic link leads from a network file system at the path to its own disk. */
export function isLinkedToDisk(description: NodeDescription | undefined, path: string): boolean {
  const uses = description?.DirectoryUses ?? [];
  return uses
    .filter(({ LinkedToDisk, Path }) => LinkedToDisk === true && containsPath(Path, path))
    .some((linked) => uses.find(({ Path }) => Path === linked.Path)?.LinkedToDisk === true);
}

function typeAt(description: NodeDescription | undefined, path: string): string {
  const { NetworkMounts } = description ?? {};
  if (NetworkMounts === undefined || isLinkedToDisk(description, path)) return "";
  const [innermost = ""] = Object.keys(NetworkMounts)
    .filter((mountPoint) => containsPath(mountPoint, path))
    .sort((a, b) => b.length - a.length);
  return NetworkMounts[innermost] ?? "";
}
