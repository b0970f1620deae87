/**
 * The package that hosts get, made from the bundled programs. It contains one Node.js runtime and the
 * files of the npm package, instead of an executable per program: these would have 100 MB each, and
 * `skepd` starts helpers of its own.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import { KIB } from "../../../shared/core/bytes.js";
import { SKEP_VERSION } from "../../../shared/skep-version.js";
import { COMPLETION_SCRIPTS, SHELLS } from "../../completion-scripts.js";
import type { Architecture, PackageFormat } from "../core/host-facts.js";
import { type ArchiveOptions, debianArchive, type PackageFiles, tarArchive } from "./archives.js";
import type { NodeRuntime } from "./node-runtime.js";

const LIBRARY = "usr/lib/skep";
export const PROGRAMS = { skep: "cli/main.js", skepd: "node/main.js", "skep-aws": "aws/main.js" };

/** Where each shell looks for the completions of `skep`. */
export const COMPLETIONS = {
  bash: "usr/share/bash-completion/completions/skep",
  zsh: "usr/share/zsh/vendor-completions/_skep",
  fish: "usr/share/fish/vendor_completions.d/skep.fish",
};
/** Where the drop-ins for the units of others are installed. An administrator's drop-ins sort after them. */
export const DROP_INS = {
  "containerd.conf": "containerd.service.d/10-skep.conf",
  "docker.conf": "docker.service.d/10-skep.conf",
  "system-slice.conf": "system.slice.d/10-skep.conf",
};
/** The bundle has native code for several architectures, and a package needs only one of them. */
const NATIVE_CODE: Readonly<Record<Architecture, string>> = {
  amd64: "koffi/linux_x64/koffi.node",
  arm64: "koffi/linux_arm64/koffi.node",
};
const CONFIG_FILE = "etc/skep/skepd.yaml";
const BILL_OF_MATERIALS = "usr/share/doc/skep/sbom.cdx.json";

const COPYRIGHT = `Skep
Copyright: the developers of Skep
Licence: Apache-2.0, see /usr/share/common-licenses/Apache-2.0

/${LIBRARY}/node is the runtime Node.js, from https://nodejs.org/download/release/.
Its licence is /${LIBRARY}/NODE-LICENSE.

The licences of the libraries in /${LIBRARY}/dist are in /${LIBRARY}/dist/bundle/LICENSES.txt.
Their versions are in /${BILL_OF_MATERIALS}.
`;

/** The files of `dist/bundle/`, by their paths in it. */
export type Bundle = ReadonlyMap<string, Buffer>;

export interface PackageOptions extends ArchiveOptions {
  readonly bundle: Bundle;
  readonly runtime: NodeRuntime;
  readonly format: PackageFormat;
  readonly architecture: Architecture;
  readonly version: string;
  readonly moreFiles?: PackageFiles;
}

export function readBundle(folder: string): Bundle {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
    statSync(join(folder, path)).isFile(),
  );
  return new Map(paths.sort().map((path) => [path, readFileSync(join(folder, path))]));
}

/** A version that changes with the content. Debian counts it as earlier than a built release. */
export function contentVersion(bundle: Bundle, runtimeName: string): string {
  const hash = createHash("sha256").update(runtimeName);
  for (const [path, content] of bundle) hash.update(path).update(withRuntime(path, content));
  return `${SKEP_VERSION}~${hash.digest("hex").slice(0, 9)}`;
}

export function debianFileName(version: string, architecture: Architecture): string {
  return `skep_${version}_${architecture}.deb`;
}

export function buildPackage(options: PackageOptions): Promise<Buffer> {
  const files = new Map([...installedFiles(options), ...(options.moreFiles ?? [])]);
  return options.format === "deb"
    ? debianArchive(controlFiles(options, files), files, options)
    : tarArchive(files, "files-only", options);
}

function installedFiles({ architecture, bundle, format, runtime }: PackageOptions): PackageFiles {
  const files: PackageFiles = new Map();
  const add = (path: string, content: Uint8Array | string, kind: "file" | "program" = "file") =>
    files.set(path, { kind, content });
  for (const [path, content] of bundle)
    if (!path.endsWith(".node") || path === NATIVE_CODE[architecture])
      add(`${LIBRARY}/dist/bundle/${path}`, withRuntime(path, content), kindOf(path));
  for (const [name, path] of Object.entries(PROGRAMS))
    files.set(`usr/bin/${name}`, { kind: "link", target: `../lib/skep/dist/bundle/${path}` });
  add(`${LIBRARY}/node`, runtime.program, "program");
  add(`${LIBRARY}/NODE-LICENSE`, runtime.license);
  for (const script of ["leave-cluster", "remove-unfinished-volumes", "restart-delay"])
    add(`${LIBRARY}/${script}`, systemFile(bundle, script), "program");
  const units = format === "deb" ? "lib/systemd/system" : "usr/lib/systemd/system";
  for (const unit of ["skepd.service", "skepd.socket", "run-skep_tasks.mount"])
    add(`${units}/${unit}`, systemFile(bundle, unit));
  for (const [name, path] of Object.entries(DROP_INS))
    add(`${units}/${path}`, systemFile(bundle, name));
  for (const shell of SHELLS) add(COMPLETIONS[shell], COMPLETION_SCRIPTS[shell]);
  add("usr/share/doc/skep/copyright", COPYRIGHT);
  add(BILL_OF_MATERIALS, billOfMaterials(bundle, runtime));
  // Without dpkg, the script that installs Skep copies the configuration if the host has none.
  if (format === "deb") add(CONFIG_FILE, systemFile(bundle, "skepd.yaml"));
  return files;
}

/** Adds the runtime to the bundle's list of libraries. Scanners know Node.js by its CPE name. */
function billOfMaterials(bundle: Bundle, { version }: NodeRuntime): string {
  const bill = JSON.parse(String(bundle.get("sbom.cdx.json"))) as { components: object[] };
  const cpe = version && `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`;
  bill.components.push({ type: "application", name: "node", version, cpe });
  return `${JSON.stringify(bill, undefined, 2)}\n`;
}

function controlFiles(
  { architecture, bundle, version }: PackageOptions,
  data: PackageFiles,
): PackageFiles {
  const sizes = [...data.values()].map((file) => (file.kind === "link" ? 0 : file.content.length));
  const control = systemFile(bundle, "control")
    .replace("@VERSION@", version)
    .replace("@ARCHITECTURE@", architecture)
    .replace("@INSTALLED_SIZE@", `${sizes.reduce((sum, size) => sum + Math.ceil(size / KIB), 0)}`);
  const files: PackageFiles = new Map([
    ["control", { kind: "file", content: control }],
    ["conffiles", { kind: "file", content: `/${CONFIG_FILE}\n` }],
  ]);
  for (const script of ["postinst", "prerm", "postrm"])
    files.set(script, { kind: "program", content: systemFile(bundle, script) });
  return files;
}

function kindOf(path: string): "file" | "program" {
  return Object.values(PROGRAMS).includes(path) ? "program" : "file";
}

/**
 * Names the packaged Node.js as a program's interpreter. The program then needs neither a wrapper
 * script nor a Node.js on the PATH.
 */
function withRuntime(path: string, content: Buffer): Buffer | string {
  if (kindOf(path) === "file") return content;
  return content.toString().replace(/^#!.*/, `#!/${LIBRARY}/node`);
}

function systemFile(bundle: Bundle, name: string): string {
  return bundle.get(`system/${name}`)?.toString() ?? "";
}
