/**
 * A file volume holds one file, which tasks mount by its subpath. Before Docker 26, agents bind that file themselves.
 * The engine would follow a symbolic link in its place to any file of the host. So no task of an operator gets the
 * directory around the file, and the volume's name says that this rule applies.
 */
import type { Mount } from "../../docker-api/mount.js";

export const FILE_VOLUME_SUFFIX = ".skep-file";
/** The name of the file in its volume. */
export const VOLUME_FILE = "file";

/** Kept and scratch copies of a file volume count too. */
export function isFileVolumeName(name: string): boolean {
  return name.includes(FILE_VOLUME_SUFFIX);
}

export function isFileMount({ Source = "", Type, VolumeOptions }: Mount): boolean {
  return Type === "volume" && isFileVolumeName(Source) && VolumeOptions?.Subpath === VOLUME_FILE;
}
