/**
 * Bundles the programs with their libraries into `dist/bundle/`, the content of all packages. They have
 * no dependencies to install, and `skepd` starts much sooner. Nothing is minified, and a comment
 * names the source of each part.
 *
 * Part of `npm run build` and of npm's `prepare`, which `npm pack` and an installation from a git
 * URL run.
 */
import { chmodSync, cpSync, existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

import { build } from "rolldown";

import { readProtoFiles } from "../shared/rpc/proto-files.mjs";
import { NODE_MAJOR_MIN, ROOT } from "./bootstrap.mjs";
import { buildDashboard } from "./build-dashboard.mjs";
import { BundledLibraries } from "./bundled-libraries.mjs";
import { readManualFiles } from "./manual-files.mjs";
import { copyNativeCode, isNativePackage, loaderOf } from "./native-code.mjs";

const OUTPUT = join(ROOT, "dist", "bundle");

/** Moves up in the output, to be as deep as the other programs. */
const AWS_FOLDER = "deploy/aws/host";

/** `skep`, `skepd`, and what `skepd` starts. They keep their relative paths, by which `skepd` finds these. */
const PROGRAMS = ["cli", "manager", "node", "worker"].flatMap(programsIn);

/** `skep-aws`. */
const AWS_PROGRAMS = programsIn(AWS_FOLDER);

/** Hosts get it as one file, and may run it with the Node.js of an earlier release. */
const PORT_PROBE = join("cli", "cluster", "port-probe-main.ts");

/** `skepd` passes them to its helper containers. */
const HELPER_SCRIPTS = ["worker/volumes/mounts/merge-settings.sh", "worker/volumes/pool/pool.sh"];

/** npm only warns of a Node.js that is too old, and its first error would not name the cause. */
const REFUSE_OLD_NODE = `if (parseInt(process.versions.node) < ${NODE_MAJOR_MIN}) {
  console.error("Skep needs Node.js ${NODE_MAJOR_MIN} or later, but " + process.execPath + " is " + process.version + ".");
  process.exit(1);
}`;

const KOFFI = createRequire(import.meta.url).resolve("koffi");

/** ws and ssh2 do without these native addons. */
const OPTIONAL_ADDON = /^(bufferutil|utf-8-validate|cpu-features)$|\/sshcrypto\.node$/;

/** @type {import("rolldown").Plugin} */
const EMBED_PROTOCOL = {
  name: "embed the parsed protocol files",
  load: {
    filter: { id: /shared.rpc.proto-files\.mjs$/ },
    handler: () => `export const readProtoFiles = () => (${JSON.stringify(readProtoFiles())});`,
  },
};

const libraries = new BundledLibraries();
rmSync(OUTPUT, { recursive: true, force: true });
await bundle(PROGRAMS.filter((path) => path !== PORT_PROBE));
if (PROGRAMS.includes(PORT_PROBE)) await bundle([PORT_PROBE]);
// A cycle within the SDK of AWS keeps the bundler from merging chunks. In one build with it, `skepd` would
// read twice as many files at its start.
if (AWS_PROGRAMS.length > 0) await bundle(AWS_PROGRAMS, { ineffectiveChunkOptimization: false });
writeFileSync(join(OUTPUT, "package.json"), '{ "type": "commonjs" }\n');
if (existsSync(join(ROOT, "dashboard")))
  await buildDashboard(join(OUTPUT, "dashboard"), [libraries.collector()]);
writeFileSync(join(OUTPUT, "LICENSES.txt"), libraries.licenses());
writeFileSync(join(OUTPUT, "sbom.cdx.json"), libraries.billOfMaterials());
writeFileSync(join(OUTPUT, "manual.json"), JSON.stringify(readManualFiles(ROOT)));
copyNativeCode(join(OUTPUT, "koffi"));
// The compiler's output needs the script too, for the programs that run without the bundle.
for (const folder of [OUTPUT, join(ROOT, "dist")])
  for (const script of HELPER_SCRIPTS) cpSync(join(ROOT, script), join(folder, script));
cpSync(join(ROOT, "deploy", "recipes"), join(OUTPUT, "recipes"), { recursive: true });
// `skep cluster` makes the package for hosts from these and the bundle itself.
cpSync(join(ROOT, "deploy", "debian"), join(OUTPUT, "system"), { recursive: true });
cpSync(join(ROOT, "deploy", "config", "skepd.yaml"), join(OUTPUT, "system", "skepd.yaml"));

/**
 * @param {readonly string[]} programs which share their chunks
 * @param {import("rolldown").ChecksOptions} checks the warnings to turn off
 */
async function bundle(programs, checks = {}) {
  const { output } = await build({
    cwd: ROOT,
    input: Object.fromEntries(
      programs.map((path) => [path.replace(AWS_FOLDER, "aws").replace(/\.ts$/, ""), path]),
    ),
    platform: "node",
    // A Node.js that cannot parse `using` would not get as far as the check of its version.
    transform: { target: "node20" },
    // Of ES modules, only the parts that are used are bundled.
    // The ES module of koffi loads its native code in a way that no bundler sees.
    resolve: { mainFields: ["module", "main"], alias: { koffi: KOFFI } },
    external: (specifier) => OPTIONAL_ADDON.test(specifier) || isNativePackage(specifier),
    plugins: [EMBED_PROTOCOL, libraries.collector()],
    checks,
    output: {
      dir: OUTPUT,
      format: "cjs", // as most of the libraries are, some of which use `__dirname`
      dynamicImportInCjs: false,
      paths: (id) => (isNativePackage(id) ? `../koffi/${loaderOf(id)}` : id),
      intro: ({ isEntry }) => (isEntry && !programs.includes(PORT_PROBE) ? REFUSE_OLD_NODE : ""),
      minify: false,
      keepNames: true,
      // As deep as the programs, because paths of other files are relative to the chunk. With the hash, a
      // daemon that runs during an upgrade cannot load a chunk of another release.
      chunkFileNames: ({ moduleIds }) => `chunks/${libraryName(moduleIds) ?? "[name]"}-[hash].js`,
    },
  });
  for (const file of output)
    if (file.type === "chunk" && file.code.startsWith("#!"))
      chmodSync(join(OUTPUT, file.fileName), 0o755);
}

/** @param {string} folder */
function programsIn(folder) {
  if (!existsSync(join(ROOT, folder))) return [];
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => /(^|-)main\.ts$/.test(path))
    .map((path) => join(folder, path));
}

/**
 * A chunk has the name of its last module, which for a library would be `src` or `lib`.
 * @param {readonly string[]} moduleIds of a chunk
 * @returns {string | undefined} undefined for a source of this repository
 */
function libraryName(moduleIds) {
  const last = moduleIds.at(-1) ?? "";
  const [, name] = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(last) ?? [];
  return name?.replace("@", "").replace("/", "-");
}
