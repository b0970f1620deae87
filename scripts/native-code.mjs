/**
 * Copies the native code of koffi into the bundle. npm installs only the package for this machine, but
 * the bundle is for all hosts. So this script downloads the packages that the lock file names.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ROOT, SetupError } from "./bootstrap.mjs";

const SCOPE = "@koromix/";
const PACKAGES = ["koffi-linux-x64", "koffi-linux-arm64", "koffi-linux-arm"];

/** @param {string} specifier */
export function isNativePackage(specifier) {
  return specifier.startsWith(SCOPE);
}

/**
 * @param {string} specifier of a native package
 * @returns {string} the name of its loader in the folder of `copyNativeCode`
 */
export function loaderOf(specifier) {
  return `${specifier.slice(SCOPE.length)}.js`;
}

/**
 * @param {string} target gets the loader of each package, and folders such as `linux_x64` with the code
 * @throws SetupError if a package differs from the lock file
 */
export function copyNativeCode(target) {
  for (const specifier of PACKAGES.map((name) => SCOPE + name)) {
    const scratch = mkdtempSync(join(tmpdir(), "skep-native-"));
    try {
      const unpacked = download(specifier, scratch);
      cpSync(join(unpacked, "index.js"), join(target, loaderOf(specifier)));
      for (const entry of readdirSync(unpacked, { withFileTypes: true }))
        if (entry.isDirectory())
          cpSync(join(unpacked, entry.name), join(target, entry.name), { recursive: true });
    } finally {
      rmSync(scratch, { recursive: true });
    }
  }
}

/**
 * After the first time, npm takes the package from its cache.
 * @param {string} specifier
 * @param {string} scratch an empty folder
 * @returns {string} the folder with the files of the package
 */
function download(specifier, scratch) {
  const { packages } = JSON.parse(readFileSync(join(ROOT, "package-lock.json"), "utf8"));
  /** @type {{ version: string, integrity: string }} */
  const { version, integrity } = packages[`node_modules/${specifier}`];
  // The scripts of `npm publish --dry-run` and of `npm pack` inherit the flags of that command.
  const flags = ["--prefer-offline", "--no-dry-run", `--pack-destination=${scratch}`];
  execFileSync("npm", ["pack", `${specifier}@${version}`, ...flags], { cwd: ROOT, stdio: "pipe" });
  const archive = join(scratch, readdirSync(scratch)[0] ?? "");
  if (`sha512-${createHash("sha512").update(readFileSync(archive)).digest("base64")}` !== integrity)
    throw new SetupError(`${specifier} ${version} has another checksum than in package-lock.json`);
  execFileSync("tar", ["-xzf", archive, "-C", scratch]);
  return join(scratch, "package");
}
