import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { tarArchive } from "./archives.js";
import { NODE_RELEASE, provideRuntime } from "./node-runtime.js";

const NAME = `node-${NODE_RELEASE}-linux-arm64.tar.gz`;
/** The start of a program for arm64. */
const PROGRAM = Buffer.from(`\x7fELF${"\0".repeat(14)}\xb7\0 program`, "latin1");
const { archive: ARCHIVE, sha256 } = await archiveOf("26.0.0");
const RUNTIME = { program: PROGRAM, license: Buffer.from("the licence"), version: "26.0.0" };
const { signal } = new AbortController();

let folder: string;
let mirror: string;
let requests: string[];
const server = createServer(({ url = "" }, response) => {
  requests.push(url);
  response.writeHead(url.startsWith("/dist/") ? 200 : 404, { connection: "close" }).end(ARCHIVE);
});

beforeEach(async () => {
  [folder, requests] = [mkdtempSync(join(tmpdir(), "skep-runtime-")), []];
  await once(server.listen(0, "127.0.0.1"), "listening");
  mirror = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(async () => {
  rmSync(folder, { recursive: true });
  await once(server.close(), "close");
});

test("an archive from a mirror is kept, and downloaded again if the copy is damaged", async () => {
  const env = { HOME: folder, NODEJS_ORG_MIRROR: `${mirror}/dist/` };
  for (let time = 0; time < 2; time++)
    expect(await provideRuntime("arm64", { env, sha256 }, signal)).toEqual(RUNTIME);
  expect(requests).toEqual([`/dist/${NODE_RELEASE}/${NAME}`]);
  writeFileSync(join(folder, ".cache", "skep", NAME), "damaged");
  expect(await provideRuntime("arm64", { env, sha256 }, signal)).toEqual(RUNTIME);
  expect(requests).toHaveLength(2);
});

test("an archive with another checksum than the pinned one is neither used nor kept", async () => {
  const choice = { env: { HOME: folder }, source: `${mirror}/dist` };
  await expect(provideRuntime("arm64", choice, signal)).rejects.toThrow(
    `has the SHA-256 ${sha256}, but ${NAME} has 445cbe20`,
  );
  expect(readdirSync(folder)).toEqual([]);
});

test("a failed download names the other sources", async () => {
  const choice = { env: { HOME: folder }, source: mirror };
  await expect(provideRuntime("amd64", choice, signal)).rejects.toThrow(
    /linux-x64.tar.gz: status 404. Name a mirror/,
  );
});

test("a file or its folder is verified, and must be for the host's architecture", async () => {
  const file = join(folder, NAME);
  writeFileSync(file, ARCHIVE);
  for (const source of [file, folder])
    expect(await provideRuntime("arm64", { env: {}, source, sha256 }, signal)).toEqual(RUNTIME);
  await expect(provideRuntime("arm64", { env: {}, source: file }, signal)).rejects.toThrow(
    "it is damaged, or another release",
  );
  await expect(provideRuntime("amd64", { env: {}, source: file, sha256 }, signal)).rejects.toThrow(
    "is no program for Linux on amd64",
  );
  await expect(provideRuntime("amd64", { env: {}, source: folder }, signal)).rejects.toThrow(
    "cannot read the archive of Node.js: ENOENT",
  );
});

test("an archive of a Node.js that cannot run Skep is refused", async () => {
  const old = await archiveOf("24.21.0");
  const source = join(folder, "node.tar.gz");
  writeFileSync(source, old.archive);
  await expect(
    provideRuntime("arm64", { env: {}, source, sha256: old.sha256 }, signal),
  ).rejects.toThrow("the archive has Node.js 24.21.0, but Skep needs 26 or later");
});

async function archiveOf(version: string) {
  const files = new Map([
    [`node-v${version}/bin/node`, { kind: "program", content: PROGRAM }],
    [`node-v${version}/LICENSE`, { kind: "file", content: "the licence" }],
    [`node-v${version}/lib/npm/LICENSE`, { kind: "file", content: "that of npm" }],
  ] as const);
  const archive = await tarArchive(files, "with-folders", { time: 0, compression: "gzip" });
  return { archive, sha256: createHash("sha256").update(archive).digest("hex") };
}
