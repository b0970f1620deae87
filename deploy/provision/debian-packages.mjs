/**
 * Provides programs of Debian packages without installing them: downloaded once, unpacked into a
 * cache and kept there.
 *
 * Lists and downloads have folders of their own, so that neither apt's locks nor its state matter.
 * Mirrors, proxies and credentials are the machine's.
 */
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { hasApt, run, runApt } from "./apt.mjs";
import { cachedFolder, provideCached } from "./cache.mjs";

/**
 * @typedef {{
 *   readonly name: string,
 *   readonly suite?: string,
 *   readonly packages: readonly string[],
 *   readonly dependencies?: "included",
 *   readonly paths?: readonly string[],
 *   readonly form?: "packed",
 * }} DebianPackages `name`: folder name in the cache. `suite`: a Debian release, such as `trixie`;
 *   by default packages come from the machine's own. `paths`: what to unpack of each package,
 *   relative to `/`; by default everything. `form`: the folder has the packages themselves.
 * @typedef {{
 *   readonly log?: (line: string) => void,
 *   readonly signal?: AbortSignal,
 * }} ProvideOptions
 */

// This file exists on Debian, and on machines that have its package debian-archive-keyring.
const KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg";

// These folders are links into /usr, as on systems installed since Debian 12, so that an unpacked
// root can replace a machine's /usr.
const MERGED_FOLDERS = ["bin", "sbin", "lib", "lib64"];

const UNPACK = `
  set -e
  archives=$1
  root=$2
  shift 2
  for file in "$archives"/*.deb; do
    dpkg-deb --fsys-tarfile "$file" > "$archives/data.tar"
    tar --extract --keep-directory-symlink --file "$archives/data.tar" --directory "$root" "$@"
  done
`;

/**
 * The folder that corresponds to `/` in the packages.
 * @param {Pick<DebianPackages, "name">} request
 * @returns {string}
 */
export function unpackedRoot({ name }) {
  return cachedFolder(name);
}

/**
 * Resolves once the packages are in the cache.
 * @param {DebianPackages} request
 * @param {ProvideOptions} [options]
 * @returns {Promise<string>} `unpackedRoot`
 * @throws Error with apt's message, if they are not cached and cannot be downloaded
 */
export async function provideDebianPackages(request, { log = () => {}, signal } = {}) {
  const { name, suite = "this machine's release" } = request;
  return provideCached(name, async (scratch) => {
    if (!hasApt()) throw new Error(`${name} is not cached, and there is no apt to download it`);
    log(`downloading ${name} (Debian packages of ${suite})`);
    await fetchInto(scratch, request, signal);
    return request.form === "packed" ? join(scratch, "cache", "archives") : join(scratch, "root");
  });
}

/**
 * @param {string} scratch
 * @param {DebianPackages} request
 * @param {AbortSignal | undefined} signal
 */
async function fetchInto(scratch, { suite, packages, dependencies, paths = [] }, signal) {
  const archives = join(scratch, "cache", "archives");
  for (const folder of MERGED_FOLDERS) {
    mkdirSync(join(scratch, "root/usr", folder), { recursive: true });
    symlinkSync(`usr/${folder}`, join(scratch, "root", folder));
  }
  const apart = privateState(scratch);
  const apt =
    suite === undefined ? apart : [...apart, ...(await onlyDebian(scratch, suite, signal))];
  await runApt([...apt, "update"], { signal });
  if (dependencies === "included") {
    const install = ["install", "--download-only", "--yes", "--no-install-recommends"];
    await runApt([...apt, ...install, ...packages], { signal });
  } else {
    await runApt([...apt, "download", ...packages], { signal, cwd: archives });
  }
  const members = paths.map((path) => `./${path}`);
  const unpack = ["-c", UNPACK, "sh", archives, join(scratch, "root"), ...members];
  const { status, tail } = await run(["sh", ...unpack], { signal });
  if (status !== 0) throw new Error(`unpacking ${packages.join(", ")} failed: ${tail}`);
}

/**
 * Options for an apt that regards no package as installed.
 * @param {string} scratch
 * @returns {string[]}
 */
function privateState(scratch) {
  for (const folder of ["lists/partial", "cache/archives/partial"]) {
    mkdirSync(join(scratch, folder), { recursive: true });
  }
  writeFileSync(join(scratch, "status"), "");
  return aptOptions({
    "Dir::State::Lists": join(scratch, "lists"),
    "Dir::State::Status": join(scratch, "status"),
    "Dir::Cache": join(scratch, "cache"),
    // apt's sandbox user may not write to these folders.
    "APT::Sandbox::User": "root",
  });
}

/**
 * The line of `sources.list` for a Debian release, on the mirror that this machine uses.
 * @param {string} scratch
 * @param {string} suite
 * @param {AbortSignal} [signal]
 * @returns {Promise<string>}
 */
export async function debianSource(scratch, suite, signal) {
  let mirror = await debianMirror([], signal);
  if (mirror === undefined) {
    // Lists that were never updated do not say which source is Debian.
    const apart = privateState(scratch);
    await runApt([...apart, "update"], { signal });
    mirror = await debianMirror(apart, signal);
  }
  if (mirror === undefined)
    throw new Error("this machine's package sources include no Debian mirror");
  const signedBy = existsSync(KEYRING) ? `[signed-by=${KEYRING}] ` : "";
  return `deb ${signedBy}${mirror} ${suite} main`;
}

/**
 * Options for packages of another Debian release.
 * @param {string} scratch
 * @param {string} suite
 * @param {AbortSignal | undefined} signal
 * @returns {Promise<string[]>}
 */
async function onlyDebian(scratch, suite, signal) {
  const sourceList = join(scratch, "sources.list");
  writeFileSync(sourceList, `${await debianSource(scratch, suite, signal)}\n`);
  return aptOptions({
    "Dir::Etc::SourceList": sourceList,
    "Dir::Etc::SourceParts": "/dev/null",
    // The machine's pinning is meant for its own release.
    "Dir::Etc::Preferences": "/dev/null",
    "Dir::Etc::PreferencesParts": "/dev/null",
  });
}

/**
 * @param {readonly string[]} options
 * @param {AbortSignal | undefined} signal
 * @returns {Promise<string | undefined>}
 */
async function debianMirror(options, signal) {
  const filter = ["Created-By: Packages", "Origin: Debian", "Label: Debian", "Component: main"];
  const list = ["indextargets", "--format", "$(REPO_URI)", ...filter];
  const mirrors = await runApt([...options, ...list], { signal });
  return mirrors.split("\n").find((line) => line !== "");
}

/**
 * @param {Readonly<Record<string, string>>} settings
 * @returns {string[]}
 */
function aptOptions(settings) {
  return Object.entries(settings).flatMap(([name, value]) => ["-o", `${name}=${value}`]);
}
