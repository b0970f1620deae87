/** Builds the Debian package of a release from git, with that release's own script. */
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";

import { ROOT } from "../../deploy/package/package-error.js";
import { provideCached } from "../../deploy/provision/cache.mjs";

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
    const [clone, packages] = [join(scratch, "clone"), join(scratch, "packages")];
    execFileSync("git", ["clone", "--quiet", "--no-checkout", ROOT, clone]);
    execFileSync("git", ["checkout", "--quiet", commit], { cwd: clone });
    const flags = ["--only", "deb", "--uncompressed", "--dir", packages, ...ownFlags];
    execFileSync("npm", ["run", "package", "--", ...flags], { cwd: clone, stdio: "pipe" });
    return Promise.resolve(packages);
  });
  return join(folder, readdirSync(folder)[0] ?? "");
}
