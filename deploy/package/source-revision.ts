/** Version and time of a package, from the commit: the same commit gives the same package. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { ROOT } from "./package-error.js";
import { runTool } from "./run-tool.js";

export interface SourceRevision {
  /** The version, in the form that Debian compares. */
  readonly version: string;
  /** The time of the commit, in seconds since 1970. */
  readonly time: number;
}

export function sourceRevision(): SourceRevision {
  const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as {
    readonly version: string;
  };
  const git = (...args: readonly string[]): string => runTool(["git", "-C", ROOT, ...args]).trim();
  const [time = "", commit = ""] = git("log", "-1", "--format=%ct %h", "--abbrev=9").split(" ");
  const tags = git("tag", "--points-at", "HEAD").split("\n");
  const isChanged = git("status", "--porcelain", "--untracked-files=no") !== "";
  return {
    version: debianVersion({ version, commit, time: Number(time), tags, isChanged }),
    time: Number(time),
  };
}

/**
 * Returns the version of the Debian package. A release has the version in `package.json`. Other
 * commits count as later than the release that they follow, in the order of their times, so that a
 * newer build upgrades an older one.
 */
export function debianVersion(source: {
  readonly version: string;
  readonly commit: string;
  readonly time: number;
  readonly tags: readonly string[];
  /** Files differ from the commit. */
  readonly isChanged: boolean;
}): string {
  const { commit, isChanged, tags, time, version } = source;
  const released = version.replace("-", "~");
  if (tags.includes(`v${version}`) && !isChanged) return released;
  const stamp = new Date(time * 1000).toISOString().replace(/\D/g, "").slice(0, 14);
  return `${released}+${stamp}.${commit}${isChanged ? ".changed" : ""}`;
}
