/** Makes the file system of Debian's official image from Debian's packages, without a registry. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { provideCached } from "../../provision/cache.mjs";
import { debianSource, provideDebianPackages } from "../../provision/debian-packages.mjs";
import { runProgram, SYSTEM_PATH } from "../run-program.js";

export const DEBIAN_BASE = "debian:13-slim";

/** As in the official image, packages come without documentation, and start no services. */
const LIKE_OFFICIAL = [
  ...["doc", "info", "locale", "man"].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
  "--dpkgopt=force-unsafe-io",
  '--aptopt=Acquire::Languages "none"',
  '--aptopt=Dir::Cache { pkgcache ""; srcpkgcache ""; }',
];
const CONFIGURE = `
  set -e
  echo 'APT::Keep-Downloaded-Packages "false";' > root/etc/apt/apt.conf.d/no-archives
  printf '#!/bin/sh\\nexit 101\\n' > root/usr/sbin/policy-rc.d
  chmod +x root/usr/sbin/policy-rc.d
`;

/** @returns an archive for `docker import` */
export async function provideDebianBase(): Promise<string> {
  const folder = await provideCached("debian-13-slim", async (scratch) => {
    const tools = await provideDebianPackages({ name: "mmdebstrap", packages: ["mmdebstrap"] });
    const source = await debianSource(scratch, "trixie");
    const bootstrap = ["mmdebstrap", "--variant=minbase", ...LIKE_OFFICIAL];
    const place = { cwd: scratch, env: { PATH: `${tools}/usr/bin:${SYSTEM_PATH}` } };
    // The bootstrap runs in a mount namespace, so that an interrupted run leaves nothing mounted.
    await runProgram(["unshare", "--mount", ...bootstrap, "trixie", "root", source], place);
    await runProgram(["sh", "-c", CONFIGURE], place);
    mkdirSync(join(scratch, "kept"));
    await runProgram(["tar", "--numeric-owner", "-cf", "kept/root.tar", "-C", "root", "."], place);
    return join(scratch, "kept");
  });
  return join(folder, "root.tar");
}
