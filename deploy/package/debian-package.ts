/**
 * Builds the Debian package from `deploy/debian/` and the built programs. It contains one Node.js
 * runtime and the files of the npm package, instead of an executable per program: these would be
 * 80 MB each, and `skepd` starts helpers of its own.
 */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";

import { formatManPage } from "./man-page.js";
import { copyRuntime, describeRuntime, libraryPackages, type NodeRuntime } from "./node-runtime.js";
import { PackageError, ROOT } from "./package-error.js";
import { runTool } from "./run-tool.js";
import { type SourceRevision, sourceRevision } from "./source-revision.js";

const SOURCES = join(ROOT, "deploy", "debian");
const CONFIG_FILE = join(ROOT, "deploy", "config", "skepd.yaml");
const MAINTAINER_SCRIPTS = ["postinst", "prerm", "postrm"];

const PROGRAMS = {
  skep: { main: "dist/bundle/cli/main.js", section: 1, summary: "manage a cluster of hosts" },
  skepd: { main: "dist/bundle/node/main.js", section: 8, summary: "daemon of a host of a cluster" },
  "skep-aws": { main: "dist/bundle/aws/main.js", section: 8, summary: "cluster hosts on EC2" },
} as const;

/** Where each shell looks for the completions of `skep`. */
const COMPLETIONS = {
  bash: "usr/share/bash-completion/completions/skep",
  zsh: "usr/share/zsh/vendor-completions/_skep",
  fish: "usr/share/fish/vendor_completions.d/skep.fish",
};

export interface DebianPackageOptions {
  readonly compression: "xz" | "none";
}

/**
 * @returns the path of the package
 * @throws PackageError this machine lacks something
 */
export function buildDebianPackage(folder: string, options: DebianPackageOptions): string {
  const scratch = mkdtempSync(join(tmpdir(), "skep-deb-"));
  try {
    const revision = sourceRevision();
    const root = join(scratch, "root");
    addPrograms(root);
    addDocumentation(root, revision);
    addSystemFiles(root);
    const architecture = runTool(["dpkg", "--print-architecture"]).trim();
    addControlFiles(root, {
      VERSION: revision.version,
      ARCHITECTURE: architecture,
      LIBRARIES: libraryPackages(join(root, "usr/lib/skep/node"), join(scratch, "libraries")),
    });
    setModes(root);
    const target = join(folder, `skep_${revision.version}_${architecture}.deb`);
    const build = [
      "dpkg-deb",
      "--root-owner-group",
      `-Z${options.compression}`,
      "--build",
    ] as const;
    runTool([...build, root, target], { env: { SOURCE_DATE_EPOCH: String(revision.time) } });
    return target;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function addPrograms(root: string): void {
  const library = join(root, "usr/lib/skep");
  mkdirSync(join(root, "usr/bin"), { recursive: true });
  cpSync(join(ROOT, "dist/bundle"), join(library, "dist/bundle"), { recursive: true });
  write(join(library, "package.json"), '{ "type": "module" }\n');
  copyRuntime(join(library, "node"));
  for (const [name, { main }] of Object.entries(PROGRAMS)) {
    const path = join(library, main);
    // An absolute interpreter needs no shell script around it, and no Node on the PATH.
    write(path, readFileSync(path, "utf8").replace(/^#!.*/, "#!/usr/lib/skep/node"));
    chmodSync(path, 0o755);
    symlinkSync(`../lib/skep/${main}`, join(root, "usr/bin", name));
  }
  for (const script of ["leave-cluster", "restart-delay"])
    cpSync(join(SOURCES, script), join(library, script));
}

function addDocumentation(root: string, { time, version }: SourceRevision): void {
  const documentation = join(root, "usr/share/doc/skep");
  const when = new Date(time * 1000);
  const licenses = join(root, "usr/lib/skep/dist/bundle/LICENSES.txt");
  write(join(documentation, "copyright"), copyright(describeRuntime(), licenses));
  rmSync(licenses);
  write(join(documentation, "changelog.gz"), compressed(changelog(version, when)));
  write(join(documentation, "NEWS.gz"), compressed(readFileSync(join(ROOT, "CHANGELOG.md"))));
  for (const [name, { main, section, summary }] of Object.entries(PROGRAMS)) {
    const help = runTool([process.execPath, join(ROOT, main), "--help"], {
      env: { COLUMNS: "80" },
    });
    const date = when.toISOString().slice(0, 10);
    const page = formatManPage({ name, section, summary, help, date });
    write(join(root, `usr/share/man/man${section}/${name}.${section}.gz`), compressed(page));
  }
}

function addSystemFiles(root: string): void {
  for (const [shell, path] of Object.entries(COMPLETIONS)) {
    const script = runTool([process.execPath, join(ROOT, PROGRAMS.skep.main), "completion", shell]);
    write(join(root, path), script);
  }
  for (const unit of ["skepd.service", "skepd.socket"])
    write(join(root, "lib/systemd/system", unit), readFileSync(join(SOURCES, unit)));
  write(
    join(root, "usr/share/lintian/overrides/skep"),
    readFileSync(join(SOURCES, "lintian-overrides")),
  );
  if (existsSync(CONFIG_FILE)) write(join(root, "etc/skep/skepd.yaml"), readFileSync(CONFIG_FILE));
}

/** @param values replace the `@NAMES@` in `control` */
function addControlFiles(root: string, values: Readonly<Record<string, string>>): void {
  const files = filesIn(root);
  const kib = files.reduce(
    (sum, path) => sum + Math.ceil(statSync(join(root, path)).size / 1024),
    0,
  );
  const all: Readonly<Record<string, string>> = { ...values, INSTALLED_SIZE: String(kib) };
  const control = readFileSync(join(SOURCES, "control"), "utf8").replace(
    /@([A-Z_]+)@/g,
    (_match, name: string) => {
      const value = all[name];
      if (value === undefined)
        throw new PackageError(`deploy/debian/control: no value for @${name}@`);
      return value;
    },
  );
  write(join(root, "DEBIAN/control"), control);
  const settings = files.filter((path) => path.startsWith("etc/"));
  if (settings.length > 0)
    write(join(root, "DEBIAN/conffiles"), settings.map((path) => `/${path}\n`).join(""));
  for (const script of MAINTAINER_SCRIPTS)
    cpSync(join(SOURCES, script), join(root, "DEBIAN", script));
}

function filesIn(root: string): readonly string[] {
  return readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((path) => statSync(join(root, path)).isFile())
    .sort();
}

/** The same for every umask: programs may be run, everything may be read. */
function setModes(root: string): void {
  chmodSync(root, 0o755);
  for (const path of readdirSync(root, { recursive: true, encoding: "utf8" })) {
    const { mode } = statSync(join(root, path));
    const isProgram = (mode & 0o100) !== 0;
    chmodSync(join(root, path), isProgram ? 0o755 : 0o644);
  }
}

function copyright({ version, sourceUrl, license }: NodeRuntime, licenses: string): string {
  return `Skep
Copyright: the developers of Skep
Licence: Apache-2.0, see /usr/share/common-licenses/Apache-2.0

/usr/lib/skep/node is the runtime Node.js ${version}, without symbols for debuggers.
Its source: ${sourceUrl}
Its licence:

${license}

${"=".repeat(80)}

/usr/lib/skep/dist contains these libraries:

${readFileSync(licenses, "utf8")}`;
}

/** Debian's format, with an entry for this version only. NEWS.gz is for users. */
function changelog(version: string, when: Date): string {
  const date = when.toUTCString().replace("GMT", "+0000");
  return `skep (${version}) unstable; urgency=medium

  * See NEWS.gz.

 -- Skep developers <skep@example.org>  ${date}
`;
}

/** Compresses without a time, so that the package is reproducible. */
function compressed(content: string | Buffer): Buffer {
  return gzipSync(content, { level: 9 });
}

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}
