/** Builds the programs or the Debian package of a release from git, with that release's own scripts. */
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";

import { ROOT } from "../../deploy/package/package-error.js";
import { provideCached } from "../../deploy/provision/cache.mjs";

/** The gate upgrades a cluster from this release. */
export const LAST_RELEASE = "7e9bbd33";

/** Why it cannot be built here; undefined if it can. */
export function releaseMissing(commit: string): string | undefined {
  const { status } = spawnSync("git", ["cat-file", "-e", `${commit}^{tree}`], {
    cwd: ROOT,
  });
  return status === 0
    ? undefined
    : `commit ${commit} is not in this clone (fetch the whole history)`;
}

/** @returns its path, in the cache of this machine */
export async function releasePackage(commit: string, ...ownFlags: string[]): Promise<string> {
  const folder = await provideCached(`package-${commit}`, (scratch) => {
    const clone = checkOut(commit, scratch);
    const packages = join(scratch, "packages");
    const flags = ["--only", "deb", "--uncompressed", "--dir", packages, ...ownFlags];
    execFileSync("npm", ["run", "package", "--", ...flags], { cwd: clone, stdio: "pipe" });
    return Promise.resolve(packages);
  });
  return join(folder, readdirSync(folder)[0] ?? "");
}

/** @returns the path of the release's `skepd`, in the cache of this machine */
export async function releaseSkepd(commit: string): Promise<string> {
  const bundle = await provideCached(`bundle-${commit}`, (scratch) => {
    const options = { cwd: checkOut(commit, scratch), stdio: "pipe" } as const;
    execFileSync("npm", ["ci", "--ignore-scripts", "--no-audit", "--prefer-offline"], options);
    execFileSync(process.execPath, [join("scripts", "bundle.mjs")], options);
    return Promise.resolve(join(options.cwd, "dist", "bundle"));
  });
  return join(bundle, "node", "main.js");
}

/** @returns the command that runs the release's `skep` */
export async function releaseSkep(commit: string): Promise<[string, string]> {
  return [process.execPath, join(await releaseSkepd(commit), "..", "..", "cli", "main.js")];
}

/** @returns the folder of the clone */
function checkOut(commit: string, scratch: string): string {
  const clone = join(scratch, "clone");
  execFileSync("git", ["clone", "--quiet", "--no-checkout", ROOT, clone]);
  execFileSync("git", ["checkout", "--quiet", commit], { cwd: clone });
  return clone;
}
