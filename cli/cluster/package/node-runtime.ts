/**
 * The Node.js that packages carry: a pinned LTS release, from nodejs.org, a mirror or a file. Only an
 * archive with the expected checksum is used or kept.
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rename, stat, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";

import { MINUTE_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { TarReader } from "../../../shared/tar/tar-reader.js";
import type { Environment } from "../../daemon/endpoint.js";
import type { Architecture } from "../core/host-facts.js";

/** Node.js 26 is supported until April 2029. CONTRIBUTING.md says how to change the release. */
export const NODE_RELEASE = "v26.15.1";
const NODE_MAJOR_MIN = Number.parseInt(NODE_RELEASE.slice("v".length));

/** The checksums are those of the release's `SHASUMS256.txt`; `machine` is the number in ELF files. */
const BUILDS: Readonly<Record<Architecture, { name: string; machine: number; sha256: string }>> = {
  amd64: {
    name: "x64",
    machine: 62,
    sha256: "1866b4e5a0116e006cdffd40c32980429760613406df18fa5e8900efd0a662cd",
  },
  arm64: {
    name: "arm64",
    machine: 183,
    sha256: "445cbe20f8dd106dabd470c81bcb0f7758684dac81dc2b68dffcb8af6de927b5",
  },
};
const ELF_MACHINE_AT = 18;
const DEFAULT_MIRROR = "https://nodejs.org/dist";
/** The archive has about 60 MB. */
const DOWNLOAD_LIMIT_MS = 10 * MINUTE_MS;

/** Where the licence is in Node's own archives, and in the packages of NodeSource and Debian. */
const OWN_LICENSES = [
  join(dirname(process.execPath), "..", "LICENSE"),
  join(dirname(process.execPath), "NODE-LICENSE"),
  "/usr/share/doc/nodejs/LICENSE",
  "/usr/share/doc/nodejs/copyright",
];

export const NODE_SOURCE_HELP = `Source of Node.js for the hosts: a mirror's URL, an archive, a directory with archives, or "own" for the one that runs this command (default $NODEJS_ORG_MIRROR, or ${DEFAULT_MIRROR})`;
export const NODE_CHECKSUM_HELP = `SHA-256 of the archive, if it is not that of Node.js ${NODE_RELEASE}`;

export interface RuntimeChoice {
  readonly source?: string | undefined;
  readonly sha256?: string | undefined;
  readonly env: Environment;
}

export interface NodeRuntime {
  readonly program: Buffer;
  readonly license: Buffer;
  /**
   * A version such as `26.15.1`, or undefined if the archive's folder is not named as on
   * nodejs.org.
   */
  readonly version: string | undefined;
}

/** Tells runtimes apart without fetching them. */
export function runtimeName({ sha256, source }: RuntimeChoice): string {
  return source === "own" ? process.version : (sha256 ?? NODE_RELEASE);
}

/** @throws FailedPreconditionError, UnavailableError, or the signal's reason */
export async function provideRuntime(
  architecture: Architecture,
  choice: RuntimeChoice,
  signal: AbortSignal,
): Promise<NodeRuntime> {
  const runtime =
    choice.source === "own"
      ? await ownRuntime()
      : await unpack(await verifiedArchive(architecture, choice, signal));
  const { program, version } = runtime;
  if (version !== undefined && Number.parseInt(version) < NODE_MAJOR_MIN)
    throw new FailedPreconditionError(
      `the archive has Node.js ${version}, but Skep needs ${NODE_MAJOR_MIN} or later`,
    );
  const isElf = program.length > ELF_MACHINE_AT + 2 && program.toString("latin1", 1, 4) === "ELF";
  if (isElf && program.readUInt16LE(ELF_MACHINE_AT) === BUILDS[architecture].machine)
    return runtime;
  throw new FailedPreconditionError(
    `the Node.js of --node ${choice.source ?? ""} is no program for Linux on ${architecture}`,
  );
}

async function verifiedArchive(
  architecture: Architecture,
  { env, source = env["NODEJS_ORG_MIRROR"] || DEFAULT_MIRROR, sha256: given }: RuntimeChoice,
  signal: AbortSignal,
): Promise<Buffer> {
  const sha256 = given?.toLowerCase() ?? BUILDS[architecture].sha256;
  const name = `node-${NODE_RELEASE}-linux-${BUILDS[architecture].name}.tar.gz`;
  const verified = (archive: Buffer, origin: string): Buffer => {
    if (checksumOf(archive) === sha256) return archive;
    throw new FailedPreconditionError(
      `${origin} has the SHA-256 ${checksumOf(archive)}, but ${given === undefined ? name : "--node-sha256"} has ${sha256}: it is damaged, or another release`,
    );
  };
  if (!/^https?:\/\//.test(source)) return verified(await readArchive(source, name), source);
  const cacheHome = env["XDG_CACHE_HOME"] || join(env["HOME"] ?? homedir(), ".cache");
  const cached = join(cacheHome, "skep", name);
  const kept = await readFile(cached).catch(() => undefined);
  if (kept !== undefined && checksumOf(kept) === sha256) return kept;
  const url = `${source.replace(/\/+$/, "")}/${NODE_RELEASE}/${name}`;
  const archive = verified(await download(url, signal), url);
  // A failure to cache the archive is harmless: the next command downloads it again.
  await keep(cached, archive).catch(() => undefined);
  return archive;
}

async function readArchive(source: string, name: string): Promise<Buffer> {
  try {
    return await readFile((await stat(source)).isDirectory() ? join(source, name) : source);
  } catch (cause) {
    const message = `cannot read the archive of Node.js: ${(cause as Error).message}`;
    throw new FailedPreconditionError(message, { cause });
  }
}

async function download(url: string, signal: AbortSignal): Promise<Buffer> {
  try {
    const until = AbortSignal.any([signal, AbortSignal.timeout(DOWNLOAD_LIMIT_MS)]);
    const response = await fetch(url, { signal: until });
    if (!response.ok) throw new Error(`status ${response.status}`);
    return Buffer.from(await response.arrayBuffer());
  } catch (cause) {
    signal.throwIfAborted();
    const { message } = ((cause as Error).cause ?? cause) as Error;
    throw new UnavailableError(
      `cannot download ${url}: ${message}. Name a mirror or a copy of this file with --node, or use this machine's Node.js with --node own`,
      { cause },
    );
  }
}

async function keep(path: string, archive: Buffer): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(`${path}.${process.pid}`, archive);
  await rename(`${path}.${process.pid}`, path);
}

async function unpack(archive: Buffer): Promise<NodeRuntime> {
  const files = new Map<string, Uint8Array[]>();
  let parts: Uint8Array[] = [];
  let version: string | undefined;
  const reader = new TarReader({
    entry: ({ path }) => {
      version ??= /^(?:\.\/)?node-v([\d.]+)/.exec(path)?.[1];
      parts = [];
      files.set(path.replace(/^(\.\/)?[^/]+\//, ""), parts);
    },
    content: (bytes) => parts.push(bytes),
  });
  const tar = await promisify(gunzip)(archive).catch((cause: unknown) => {
    throw new FailedPreconditionError("the archive of Node.js is no .tar.gz", { cause });
  });
  reader.write(tar);
  const program = files.get("bin/node");
  const license = files.get("LICENSE");
  if (program === undefined || license === undefined)
    throw new FailedPreconditionError("the archive of Node.js lacks bin/node or LICENSE");
  return { program: Buffer.concat(program), license: Buffer.concat(license), version };
}

async function ownRuntime(): Promise<NodeRuntime> {
  const { node_shared: isShared } = process.config.variables as { readonly node_shared?: boolean };
  if (isShared === true)
    throw new FailedPreconditionError(
      `${process.execPath} does not run without its own libraries: --node own needs Node.js from nodejs.org or NodeSource`,
    );
  const license = OWN_LICENSES.find((path) => existsSync(path));
  if (license === undefined)
    throw new FailedPreconditionError(
      `the licence of Node.js is in none of ${OWN_LICENSES.join(", ")}`,
    );
  return {
    program: await readFile(process.execPath),
    license: await readFile(license),
    version: process.versions.node,
  };
}

function checksumOf(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
