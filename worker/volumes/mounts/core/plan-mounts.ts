/** Finds the volumes of a container that get settings or hold a single file, and the mounts that follow from that. */
import type { Mount } from "../../../../shared/docker-api/mount.js";
import { parseSettingEntry } from "../../../../shared/model/volumes/directory-volumes.js";
import { isFileMount, VOLUME_FILE } from "../../../../shared/model/volumes/file-volumes.js";
import { containsPath } from "../../../../shared/model/volumes/host-directories.js";
import type { VolumeShape } from "./merge-arguments.js";

/** The engine mounts a volume with options only while a container has it. */
const HIDDEN_FOLDER = "/dev/skep";

export interface PreparedVolume {
  readonly name: string;
  readonly shape: VolumeShape;
  readonly settings: readonly ShippedSetting[];
}

export interface ShippedSetting {
  /** Its path in the volume. */
  readonly path: string;
  /** The file on the host that has its content. */
  readonly hostPath: string;
  readonly isKept: boolean;
}

export interface MountPlan {
  /** The container's mounts, without those of the settings. */
  readonly mounts: readonly Mount[];
  readonly volumes: readonly PreparedVolume[];
}

/**
 * @param option the option `settings`: the targets of volumes, and of the files that go into them
 * @param fileTargets the targets of the task's secrets and configs, which `mounts` has as bind mounts
 */
export function planMounts(
  mounts: readonly Mount[],
  option: readonly string[],
  fileTargets: readonly string[],
): MountPlan {
  const entries = option.map(parseSettingEntry);
  const listed = entries.map(({ target }) => target);
  const volumes = mounts
    .filter(({ Source = "", Type }) => Type === "volume" && Source !== "")
    .filter((mount) => isFileMount(mount) || isWholeAndListed(mount, listed))
    .sort((a, b) => (b.Target ?? "").length - (a.Target ?? "").length);
  const volumeOf = ({ Target = "", Type }: Mount): Mount | undefined =>
    Type === "bind" && listed.includes(Target) && fileTargets.includes(Target)
      ? volumes.find((volume) => containsPath(volume.Target ?? "", Target))
      : undefined;
  return {
    mounts: mounts.filter((mount) => volumeOf(mount) === undefined),
    volumes: volumes.map((volume) => ({
      name: volume.Source ?? "",
      shape: isFileMount(volume) ? "file" : "directory",
      settings: mounts
        .filter((mount) => volumeOf(mount) === volume)
        .map(({ Source = "", Target = "" }) => ({
          path: isFileMount(volume) ? VOLUME_FILE : Target.slice(`${volume.Target ?? ""}/`.length),
          hostPath: Source,
          isKept: entries.some(({ isKept, target }) => isKept && target === Target),
        })),
    })),
  };
}

function isWholeAndListed(
  { Target = "", VolumeOptions }: Mount,
  listed: readonly string[],
): boolean {
  return listed.includes(Target) && (VolumeOptions?.Subpath ?? "") === "";
}

/**
 * Takes the place of the mount of a file volume on an engine without subpaths. The bind has the older notation,
 * because the engine does not check its source before the start.
 */
export function boundFile(
  { ReadOnly, Source = "", Target = "", VolumeOptions = {} }: Mount,
  mountpoint: string,
  index: number,
): { readonly mount: Mount; readonly bind: string } {
  const { Subpath: _file, ...options } = VolumeOptions;
  const hidden = { Source, Target: `${HIDDEN_FOLDER}/${index}`, ReadOnly: true };
  return {
    mount: { Type: "volume", ...hidden, VolumeOptions: { ...options, NoCopy: true } },
    bind: `${mountpoint}/${VOLUME_FILE}:${Target}:${ReadOnly === true ? "ro" : "rw"}`,
  };
}
