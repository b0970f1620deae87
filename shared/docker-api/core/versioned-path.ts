/**
 * Paths of the Docker API, which may begin with the version that the client speaks. A path without a
 * version means the newest, as in Docker.
 */
export interface VersionedPath {
  /** The version without the leading `v`; undefined if the path has none. */
  readonly version: string | undefined;
  /** The rest of the path, query included; begins with `/`. */
  readonly path: string;
}

const VERSIONED_PATH = /^\/v(?<version>[0-9]+\.[0-9]+)(?<path>[/?].*)?$/s;

export function splitVersion(url: string): VersionedPath {
  const match = VERSIONED_PATH.exec(url)?.groups;
  if (match === undefined) return { version: undefined, path: url };
  const path = match["path"] ?? "/";
  return { version: match["version"], path: path.startsWith("/") ? path : `/${path}` };
}

/** Negative if `a` is older. */
export function compareVersions(a: string, b: string): number {
  const [aMajor = 0, aMinor = 0] = a.split(".").map(Number);
  const [bMajor = 0, bMinor = 0] = b.split(".").map(Number);
  return aMajor - bMajor || aMinor - bMinor;
}

/** The older of two versions: the newest that both client and engine support. */
export function olderVersion(a: string, b: string): string {
  return compareVersions(a, b) <= 0 ? a : b;
}
