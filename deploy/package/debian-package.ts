/**
 * Builds the Debian package of this commit: what `skep cluster up` installs, with manual pages and a
 * changelog.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import type { Architecture } from "../../cli/cluster/core/host-facts.js";
import type { ArchiveOptions, PackageFiles } from "../../cli/cluster/package/archives.js";
import {
  buildPackage,
  debianFileName,
  PROGRAMS,
  readBundle,
} from "../../cli/cluster/package/host-package.js";
import { provideRuntime, type RuntimeChoice } from "../../cli/cluster/package/node-runtime.js";
import { SECOND_MS } from "../../shared/core/time.js";
import { formatManPage } from "./man-page.js";
import { ROOT } from "./package-error.js";
import { runTool } from "./run-tool.js";
import { type SourceRevision, sourceRevision } from "./source-revision.js";

const BUNDLE = join(ROOT, "dist", "bundle");
export const OWN_ARCHITECTURE: Architecture = process.arch === "arm64" ? "arm64" : "amd64";

const MAN_PAGES = [
  { name: "skep", section: 1, summary: "manage a cluster of hosts" },
  { name: "skepd", section: 8, summary: "daemon of a host of a cluster" },
  { name: "skep-aws", section: 8, summary: "cluster hosts on EC2" },
] as const;

export interface DebianPackageOptions extends Pick<ArchiveOptions, "compression"> {
  readonly architecture: Architecture;
  readonly node: RuntimeChoice;
}

/**
 * @returns the path of the package
 * @throws PackageError or ClusterError if this machine lacks something
 */
export async function buildDebianPackage(
  folder: string,
  options: DebianPackageOptions,
): Promise<string> {
  const { architecture, node } = options;
  const revision = sourceRevision();
  const runtime = await provideRuntime(architecture, node, new AbortController().signal);
  const content = await buildPackage({
    ...options,
    ...revision,
    runtime,
    bundle: readBundle(BUNDLE),
    format: "deb",
    moreFiles: documentation(revision),
  });
  const path = join(folder, debianFileName(revision.version, architecture));
  writeFileSync(path, content);
  return path;
}

function documentation({ time, version }: SourceRevision): PackageFiles {
  const when = new Date(time * SECOND_MS);
  const texts = new Map([
    ["usr/share/doc/skep/changelog.gz", changelog(version, when)],
    ["usr/share/doc/skep/NEWS.gz", readFileSync(join(ROOT, "CHANGELOG.md"), "utf8")],
  ]);
  for (const page of MAN_PAGES) {
    const { name, section } = page;
    const program = join(BUNDLE, PROGRAMS[name]);
    const help = runTool([process.execPath, program, "--help"], { COLUMNS: "80" });
    const text = formatManPage({ ...page, help, date: when.toISOString().slice(0, 10) });
    texts.set(`usr/share/man/man${section}/${name}.${section}.gz`, text);
  }
  const overrides = readFileSync(join(ROOT, "deploy", "package", "lintian-overrides"));
  const files: PackageFiles = new Map();
  for (const [path, text] of texts)
    files.set(path, { kind: "file", content: gzipSync(text, { level: 9 }) });
  return files.set("usr/share/lintian/overrides/skep", { kind: "file", content: overrides });
}

/** Debian's format, with an entry for this version only. NEWS.gz is for users. */
function changelog(version: string, when: Date): string {
  const date = when.toUTCString().replace("GMT", "+0000");
  return `skep (${version}) unstable; urgency=medium

  * See NEWS.gz.

 -- Skep developers <skep@example.org>  ${date}
`;
}
