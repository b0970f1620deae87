/** Programs from conda-forge, which are downloaded once for all tests on this machine. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

import { cachedFolder, provideCached } from "../../deploy/provision/cache.mjs";

/** @typedef {{ readonly name: string, readonly packages: readonly string[] }} CondaPrograms */

export const DOCKER_29 = { name: "docker-cli-29", packages: ["docker-cli=29", "docker-compose=5"] };
export const BUILDX = { name: "docker-buildx", packages: ["docker-cli=29", "docker-buildx"] };

/**
 * @param {string} major
 * @returns {CondaPrograms}
 */
export function nodeOfLine(major) {
  return { name: `node-${major}`, packages: [`nodejs=${major}`] };
}

/**
 * @param {CondaPrograms} programs
 * @returns {string | undefined} why this machine cannot have them
 */
export function condaObstacle({ name }) {
  if (existsSync(cachedFolder(name))) return undefined;
  const hasMamba = spawnSync("micromamba", ["--version"]).status === 0;
  return hasMamba ? undefined : `micromamba is not installed, which downloads ${name}`;
}

/**
 * @param {CondaPrograms} programs
 * @returns {Promise<string>} the folder with their `bin/` and `lib/`
 */
export function provideConda({ name, packages }) {
  return provideCached(name, (scratch) => {
    const prefix = join(scratch, "packages");
    const folders = ["--root-prefix", join(scratch, "mamba"), "--prefix", prefix];
    const channel = ["--override-channels", "--channel", "conda-forge"];
    execFileSync("micromamba", ["create", "--quiet", "--yes", ...folders, ...channel, ...packages]);
    return Promise.resolve(prefix);
  });
}
