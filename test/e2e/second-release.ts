/** Builds the Debian package of release 0.2.0 from git, with that release's own script. */
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";

import { ROOT } from "../../deploy/package/package-error.js";
import { provideCached } from "../../deploy/provision/cache.mjs";

const SECOND_RELEASE = "df63b63";

/** Why it cannot be built here; undefined if it can. */
export function secondReleaseMissing(): string | undefined {
  const { status } = spawnSync("git", ["cat-file", "-e", `${SECOND_RELEASE}^{tree}`], {
    cwd: ROOT,
  });
  return status === 0
    ? undefined
    : `commit ${SECOND_RELEASE} is not in this clone (fetch the whole history)`;
}

/** @returns its path, in the cache of this machine */
export async function secondReleasePackage(): Promise<string> {
  const folder = await provideCached(`package-${SECOND_RELEASE}`, (scratch) => {
    const [clone, packages] = [join(scratch, "clone"), join(scratch, "packages")];
    execFileSync("git", ["clone", "--quiet", "--no-checkout", ROOT, clone]);
    execFileSync("git", ["checkout", "--quiet", SECOND_RELEASE], { cwd: clone });
    const flags = ["--only", "deb", "--uncompressed", "--dir", packages];
    execFileSync("npm", ["run", "package", "--", ...flags], { cwd: clone, stdio: "pipe" });
    return Promise.resolve(packages);
  });
  return join(folder, readdirSync(folder)[0] ?? "");
}
