/**
 * Reads the local files of a bind mount with a relative source, if they are small enough to ship.
 */
import { readdirSync, readFileSync, realpathSync, type Stats, statSync } from "node:fs";
import { basename, join, sep } from "node:path";

import { BadValueError } from "../../errors.js";
import { shownPath } from "../project-files.js";

/** Each file becomes a mount of every task, and managers and agents keep its data in memory. */
const FOLDER_ENTRIES_MAX = 100;
const FOLDER_BYTES_MAX = 4 * 1024 * 1024;
/** The sizes from which the managers refuse a config or a secret. */
const BYTES_LIMITS = { configs: 1000 * 1024, secrets: 500 * 1024 };

const READABLE_BY_ALL = 0o004;
/** The mounts are read-only, and write permissions differ with the umask of each checkout. */
const READ_AND_EXECUTE = 0o555;

const SECRET_NAME =
  /(^|\.)env(\.|$)|\.(key|p12|pfx|jks)$|^id_[a-z\d]+$|^\.(netrc|npmrc|pgpass)$|secret|passw|credential|token/i;
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY/;

const TOO_LARGE = "put it into the image, or into a named volume";

export interface LocalFile {
  /** The path below the mount's source, which is empty for the source itself. */
  readonly path: string;
  /** Confidential files become secrets, because everyone with access can read configs. */
  readonly section: "configs" | "secrets";
  readonly bytes: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

export interface LocalFiles {
  readonly files: LocalFile[];
  /** The folders that are not implied by their files: the source itself, and the empty ones. */
  readonly folders: string[];
}

/** @throws BadValueError */
export function kindOf(path: string): "file" | "folder" | "missing" {
  const stats = reading(path, () => statSync(path, { throwIfNoEntry: false }));
  if (stats === undefined) return "missing";
  return stats.isDirectory() ? "folder" : "file";
}

/**
 * A symbolic link within a folder is read like its target.
 * @param isHidden whether another mount covers a path below the source
 * @throws BadValueError
 */
export function readLocalFiles(source: string, isHidden: (path: string) => boolean): LocalFiles {
  const found: LocalFiles = { files: [], folders: [] };
  const root = reading(source, () => realpathSync(source));
  const visit = (path: string, parents: readonly string[]): void => {
    const full = join(source, path);
    const real = reading(full, () => realpathSync(full));
    if (!`${real}${sep}`.startsWith(`${root}${sep}`))
      throw new BadValueError(
        `${shownPath(full)} is a link that leads out of the directory: mount it by itself`,
      );
    if (parents.includes(real))
      throw new BadValueError(`${shownPath(full)} is a link to a directory that contains it`);
    const stats = reading(full, () => statSync(full));
    const names = stats.isDirectory() ? reading(full, () => readdirSync(full)) : undefined;
    if (names === undefined) found.files.push({ path, ...describeFile(full, stats) });
    else if (path === "" || names.length === 0) found.folders.push(path);
    checkTotals(source, found);
    for (const below of (names ?? []).sort().map((name) => join(path, name)))
      if (!isHidden(below)) visit(below, [...parents, real]);
  };
  visit("", []);
  return found;
}

/** Whether a file of this size can be shipped, also if it is confidential. */
export function fitsConfig(bytes: number): boolean {
  return bytes < BYTES_LIMITS.secrets;
}

export function fitsFolder(count: number, bytes: number): boolean {
  return count <= FOLDER_ENTRIES_MAX && bytes <= FOLDER_BYTES_MAX;
}

function describeFile(path: string, stats: Stats): Omit<LocalFile, "path"> {
  const { size: bytes, mode } = stats;
  if (!stats.isFile())
    throw new BadValueError(
      `${shownPath(path)} is a socket, a pipe or a device, which cannot be shipped`,
    );
  const isPublic = (mode & READABLE_BY_ALL) !== 0;
  const hasKey =
    bytes < BYTES_LIMITS.configs &&
    PRIVATE_KEY.test(reading(path, () => readFileSync(path, "latin1")));
  const isSecret = !isPublic || hasKey || SECRET_NAME.test(basename(path));
  const section = isSecret && bytes > 0 ? "secrets" : "configs";
  if (bytes >= BYTES_LIMITS[section])
    throw new BadValueError(
      `${shownPath(path)} has ${bytes} bytes, and ${section} must have less than ${BYTES_LIMITS[section]}: ${TOO_LARGE}`,
    );
  // The owner differs from machine to machine, so it is kept only where it decides who can read.
  const { uid, gid } = isPublic ? { uid: 0, gid: 0 } : stats;
  return { section, bytes, mode: mode & READ_AND_EXECUTE, uid, gid };
}

function checkTotals(source: string, { files, folders }: LocalFiles): void {
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  const count = files.length + folders.filter((path) => path !== "").length;
  if (fitsFolder(count, bytes)) return;
  const limit =
    bytes > FOLDER_BYTES_MAX ? `${FOLDER_BYTES_MAX} bytes` : `${FOLDER_ENTRIES_MAX} files`;
  throw new BadValueError(
    `the directory ${shownPath(source)} has more than ${limit}: ${TOO_LARGE}`,
  );
}

function reading<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new BadValueError(`cannot read ${shownPath(path)}: ${(cause as Error).message}`, {
      cause,
    });
  }
}
