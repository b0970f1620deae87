/**
 * Prepares a checkout: installs packages, and builds `dist/` if it is older than its sources.
 *
 * Every script starts here, possibly on a fresh clone, so this file only uses Node's own modules.
 * Each step is skipped silently if there is nothing to do.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join, sep } from "node:path";
import { fileURLToPath } from "node:url";

import { manualPaths } from "./manual-files.mjs";

export const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** @type {{ readonly engines: { readonly node: string } }} */
const MANIFEST = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
export const NODE_MAJOR_MIN = Number(MANIFEST.engines.node.replace(">=", ""));

/** The folders that `tsconfig.build.json` compiles into `dist/`. */
const BUILT_FOLDERS = [
  "shared",
  "manager",
  "worker",
  "node",
  "cli",
  "deploy",
  "bench",
  "test/fuzz",
  "test/sim",
  "test/soak",
];
/** Folders that are only compiled because others import them, or by the bundler. */
const COMPILED_ALONG = ["test/browser", "test/samples", "dashboard"];
const PROTO_FILES = readdirSync(join(ROOT, "proto")).map((name) => join("proto", name));
const BUILD_INPUTS = [
  "tsconfig.json",
  "tsconfig.build.json",
  "package-lock.json",
  "scripts/build-dashboard.mjs",
  "scripts/bundle.mjs",
  "scripts/bundled-libraries.mjs",
  "scripts/manual-files.mjs",
  "scripts/native-code.mjs",
  "deploy/config/skepd.yaml",
  "worker/volumes/mounts/merge-settings.sh",
  "worker/volumes/pool/pool.sh",
  ...["deploy/debian", "deploy/recipes"].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
      .map((name) => join(folder, name))
      .filter((path) => statSync(join(ROOT, path)).isFile()),
  ),
  ...PROTO_FILES,
];

/** Written by `scripts/proto-types.mjs`. */
const PROTO_TYPES = join(ROOT, ".cache", "proto");

/** Has packages of its own, because they are as large as all others. Only the checks need them. */
export const CDK_FOLDER = join("deploy", "aws", "cdk");

/** In `dist/`: written by `scripts/bundle.mjs`. */
const BUNDLE = `bundle${sep}`;

/** Stores the fingerprint of the sources of the last successful build. */
const STAMP = join(ROOT, "dist", ".built");

export class SetupError extends Error {}

/** Installs packages and builds. Ends the process with the reason if that fails. */
export function prepareCheckout() {
  exitOnSetupError(() => {
    ensureInstalled();
    ensureBuilt();
  });
}

/** @param {() => void} setUp */
export function exitOnSetupError(setUp) {
  try {
    setUp();
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(error.message);
    process.exit(1);
  }
}

/**
 * Installs the packages of the lock file if any is missing or outdated.
 * @param {string} [folder] of the lock file
 * @throws SetupError with the output of npm if it fails
 */
export function ensureInstalled(folder = ".") {
  if (Number.parseInt(process.versions.node) < NODE_MAJOR_MIN)
    throw new SetupError(
      `Skep needs Node.js ${NODE_MAJOR_MIN} or later, but ${process.execPath} is ${process.version}.`,
    );
  const installed = installedState(folder);
  if (installed === "complete") return;
  log("setting up: installing packages…");
  // `npm ci` deletes node_modules first: only use it if there is none.
  const args = installed === "missing" ? ["ci"] : ["install", "--no-save"];
  // No package needs its script: they compile optional C++ for SSH, for example. `prepare` would
  // bundle what `ensureBuilt` bundles again.
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  // The scripts of `npm publish --dry-run` inherit that flag.
  flags.push("--no-dry-run");
  run("npm", ["--prefix", folder, ...args, ...flags], "npm could not install");
  run(process.execPath, [join("scripts", "install-hooks.mjs")], "git's hooks cannot be installed");
}

/**
 * Compiles `dist/` and bundles `dist/bundle/` unless the sources are unchanged since the last
 * successful build.
 * @throws SetupError with the compiler's messages if it fails
 */
export function ensureBuilt() {
  const sources = [...BUILT_FOLDERS, ...COMPILED_ALONG].flatMap((folder) => sourceFiles(folder));
  const wanted = fingerprint([...BUILD_INPUTS, ...manualPaths(ROOT), ...sources]);
  const orphans = orphanedOutputs();
  const built = existsSync(STAMP) ? readFileSync(STAMP, "utf8") : undefined;
  if (built === wanted && orphans.length === 0) return;
  log("setting up: compiling…");
  for (const path of orphans) rmSync(path, { force: true });
  rmSync(STAMP, { force: true });
  ensureProtoTypes();
  const tsc = join(ROOT, "node_modules", "typescript", "bin", "tsc");
  run(process.execPath, [tsc, "-p", "tsconfig.build.json"], "the sources do not compile");
  run(process.execPath, [join("scripts", "bundle.mjs")], "the programs cannot be bundled");
  writeFileSync(STAMP, wanted);
}

/**
 * Generates the types of the protocol unless they are up to date.
 * @throws SetupError with the generator's messages if it fails
 */
export function ensureProtoTypes() {
  const script = join("scripts", "proto-types.mjs");
  const wanted = fingerprint([script, "package-lock.json", ...PROTO_FILES]);
  const stamp = join(PROTO_TYPES, ".built");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === wanted) return;
  rmSync(PROTO_TYPES, { recursive: true, force: true });
  // Two builds may run at once, so each has a folder of its own, and the first result stays.
  const draft = `${PROTO_TYPES}.${process.pid}`;
  try {
    run(process.execPath, [script, draft], "the types of the protocol cannot be generated");
    writeFileSync(join(draft, ".built"), wanted);
    renameSync(draft, PROTO_TYPES);
  } catch (error) {
    if (!existsSync(stamp)) throw error;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/**
 * Compares npm's list of installed packages with the lock file.
 * @param {string} folder
 */
function installedState(folder) {
  const installedList = join(ROOT, folder, "node_modules", ".package-lock.json");
  if (!existsSync(installedList)) return "missing";
  const wanted = packagesOf(join(ROOT, folder, "package-lock.json"));
  const present = packagesOf(installedList);
  const stale = [...wanted].some(
    // The lock file also lists optional packages for other platforms.
    ([path, { version, optional }]) =>
      path !== "" && optional !== true && present.get(path)?.version !== version,
  );
  return stale ? "stale" : "complete";
}

/**
 * @param {string} lockFile
 * @returns {Map<string, { version?: string; optional?: boolean }>} by path of the package
 */
function packagesOf(lockFile) {
  return new Map(Object.entries(JSON.parse(readFileSync(lockFile, "utf8")).packages));
}

/**
 * Outputs without a source, which could still be imported by mistake. Other outputs must stay: tsc
 * only writes an output when its source has changed.
 */
function orphanedOutputs() {
  if (!existsSync(join(ROOT, "dist"))) return [];
  return readdirSync(join(ROOT, "dist"), { recursive: true, encoding: "utf8" })
    .filter((path) => /\.m?js(\.map)?$/.test(path) && !path.startsWith(BUNDLE))
    .filter((path) => !existsSync(join(ROOT, sourceOf(path))))
    .map((path) => join(ROOT, "dist", path));
}

/**
 * `.mjs` files are copied to `dist/` unchanged.
 * @param {string} output
 */
function sourceOf(output) {
  return output.replace(/\.map$/, "").replace(/\.js$/, ".ts");
}

/** @param {string} folder */
function sourceFiles(folder) {
  if (!existsSync(join(ROOT, folder))) return [];
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => /\.(tsx?|mjs|css|html)$/.test(path) && !path.endsWith(".test.ts"))
    .filter((path) => !join(folder, path).startsWith(CDK_FOLDER))
    .map((path) => join(folder, path));
}

/**
 * Hashes names, sizes and modification times; tsc itself detects which contents have changed.
 * @param {readonly string[]} paths
 */
function fingerprint(paths) {
  const hash = createHash("sha1");
  for (const path of paths) {
    const { size, mtimeMs } = statSync(join(ROOT, path));
    hash.update(`${path} ${size} ${mtimeMs}\n`);
  }
  return hash.digest("hex");
}

/**
 * @param {string} command
 * @param {string[]} args
 * @param {string} failureMessage
 */
function run(command, args, failureMessage) {
  const result = spawnSync(command, args, { cwd: ROOT, encoding: "utf8", stdio: "pipe" });
  if (result.error !== undefined)
    throw new SetupError(`${failureMessage}: ${result.error.message}`);
  if (result.status !== 0)
    throw new SetupError(`${failureMessage}:\n${(result.stdout + result.stderr).trim()}`);
}

/**
 * Writes to stderr, because stdout belongs to the started program (`--json`, completion).
 * @param {string} line
 */
function log(line) {
  process.stderr.write(`${line}\n`);
}
