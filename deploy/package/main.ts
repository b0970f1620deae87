/**
 * `npm run package`: writes the npm package and the Debian package of this commit to `dist/packages/`,
 * and prints their paths.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";

import { Command, Option } from "commander";

import { type Architecture, ARCHITECTURES } from "../../cli/cluster/core/host-facts.js";
import { NODE_CHECKSUM_HELP, NODE_SOURCE_HELP } from "../../cli/cluster/package/node-runtime.js";
import { allowDistantHosts } from "../../shared/connect-attempts.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { buildDebianPackage, OWN_ARCHITECTURE } from "./debian-package.js";
import { PackageError, ROOT } from "./package-error.js";

const KINDS = ["npm", "deb"] as const;

interface Flags {
  readonly only?: (typeof KINDS)[number];
  readonly dir: string;
  readonly uncompressed?: true;
  readonly arch: Architecture;
  readonly node?: string;
  readonly nodeSha256?: string;
}

allowDistantHosts();

const program = new Command("package")
  .description("Write the npm package and the Debian package of this commit.")
  .addOption(new Option("--only <kind>", "only this package").choices(KINDS))
  .option("--dir <directory>", "directory of the packages", join(ROOT, "dist", "packages"))
  .option("--uncompressed", "build the Debian package faster, three times as large")
  .addOption(
    new Option("--arch <name>", "of the hosts").choices(ARCHITECTURES).default(OWN_ARCHITECTURE),
  )
  .option("--node <source>", NODE_SOURCE_HELP)
  .option("--node-sha256 <sum>", NODE_CHECKSUM_HELP)
  .parse();

try {
  const { arch, dir, node, nodeSha256, only, uncompressed } = program.opts<Flags>();
  const folder = resolve(dir);
  mkdirSync(folder, { recursive: true });
  if (only !== "deb") console.log(buildNpmPackage(folder));
  if (only !== "npm") {
    const path = await buildDebianPackage(folder, {
      architecture: arch,
      compression: uncompressed ? "none" : "gzip",
      node: { source: node, sha256: nodeSha256, env: process.env },
    });
    console.log(path);
  }
} catch (error) {
  if (!(error instanceof PackageError || error instanceof ClusterError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}

/** @returns the path of the package */
function buildNpmPackage(folder: string): string {
  // The programs are already built.
  const args = ["pack", "--ignore-scripts", "--json", "--pack-destination", folder];
  const output = execFileSync("npm", args, { cwd: ROOT, encoding: "utf8" });
  // npm 12 prints an object with the packages by name, and earlier releases print a list.
  const [packed] = Object.values(JSON.parse(output) as object) as [{ readonly filename: string }];
  return join(folder, packed.filename);
}
