/** Archives of GNU tar, in the formats that it writes, cut into pieces of any size. */
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { BLOCK_BYTES, encodeHeader } from "./tar-header.js";
import { type ExtendedHeader, TarReader } from "./tar-reader.js";
import { checkedArchive } from "./volume-archive.js";

const LONG = `volume/${"folder/".repeat(20)}${"name-".repeat(30)}ü`;
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-tar-"));
  mkdirSync(join(folder, LONG, ".."), { recursive: true });
  writeFileSync(join(folder, LONG), "long");
  writeFileSync(join(folder, "volume/a"), "x".repeat(1_000));
  writeFileSync(join(folder, "volume/empty"), "");
  chmodSync(join(folder, "volume/a"), 0o4750);
  symlinkSync("/elsewhere", join(folder, "volume/link"));
  linkSync(join(folder, "volume/a"), join(folder, "volume/z"));
});
afterAll(() => rmSync(folder, { recursive: true }));

function archive(format: string, ...names: string[]): Buffer {
  const flags = [`--format=${format}`, "--sort=name", "--owner=app:999", "--group=app:99"];
  return execFileSync("tar", ["-c", "-C", folder, ...flags, ...names]);
}

function read(bytes: Buffer, pieceBytes: number): { entries: ExtendedHeader[]; content: string } {
  const entries: ExtendedHeader[] = [];
  let content = "";
  const reader = new TarReader({
    entry: (entry) => entries.push(entry),
    content: (part) => (content += Buffer.from(part).toString()),
  });
  for (let at = 0; at < bytes.length; at += pieceBytes)
    reader.write(bytes.subarray(at, at + pieceBytes));
  reader.end();
  return { entries, content };
}

describe.each(["pax", "gnu"])("format %s", (format) => {
  test.each([1, 511, 512, 10_000, 1_000_000])("in pieces of %d bytes", (pieceBytes) => {
    const { entries, content } = read(archive(format, "volume"), pieceBytes);
    const owned = { uid: 999, gid: 99 };
    const named = new Map(entries.map((entry) => [entry.path, entry]));
    expect(named.get("volume/")).toMatchObject({ type: "5", ...owned });
    expect(named.get("volume/a")).toMatchObject({ type: "0", mode: 0o4750, size: 1_000, ...owned });
    expect(named.get("volume/link")).toMatchObject({ type: "2", target: "/elsewhere" });
    expect(named.get("volume/z")).toMatchObject({ type: "1", target: "volume/a" });
    expect(named.get(LONG)).toMatchObject({ type: "0", size: 4 });
    expect(content).toBe(`${"x".repeat(1_000)}long`);
  });
});

async function check(bytes: Buffer): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of checkedArchive(pieces(bytes))) parts.push(part);
  return Buffer.concat(parts);
}

function renamed(expression: string): Buffer {
  return archive("gnu", "--absolute-names", `--transform=${expression}`, "volume");
}

function folderWithSize(): Buffer {
  const common = { mode: 0o755, uid: 0, gid: 0, mtime: 0, target: "" };
  return Buffer.concat([
    encodeHeader({ ...common, kind: "directory", path: "volume/", size: BLOCK_BYTES }),
    encodeHeader({ ...common, kind: "file", path: "other", size: 0 }),
    Buffer.alloc(2 * BLOCK_BYTES),
  ]);
}

async function* pieces(bytes: Buffer): AsyncIterable<Buffer> {
  for (let at = 0; at < bytes.length; at += 700) yield bytes.subarray(at, at + 700);
  await Promise.resolve();
}

test("an archive of a volume passes unchanged", async () => {
  const bytes = archive("pax", "volume");
  expect(await check(bytes)).toEqual(bytes);
});

test("an archive for the volume of a single file has no symbolic link", async () => {
  const checked = checkedArchive(pieces(archive("pax", "volume")), "whole", "refuse");
  await expect(buffer(checked)).rejects.toThrow('contains the symbolic link "volume/link"');
});

test.each<[string, () => Buffer, string]>([
  ["with other folders", () => archive("gnu", "volume", "."), 'contains "./"'],
  [
    "that leaves the folder",
    () => renamed("s,volume/a,volume/../../x,"),
    'contains "volume/../../x"',
  ],
  ["with a hard link to the outside", () => renamed("s,volume/a,../x,RS"), 'contains "../x"'],
  [
    "with a file behind a link",
    () => renamed("s,volume/z,volume/link/z,"),
    "behind one of its symbolic links",
  ],
  ["whose folder claims the next entry as its content", folderWithSize, 'contains "other"'],
  ["cut within a file", () => archive("gnu", "volume/a").subarray(0, 900), "is incomplete"],
  ["cut between two files", () => archive("gnu", "volume/a").subarray(0, 1_536), "is incomplete"],
  ["that is none", () => Buffer.from("{}".repeat(600)), "this is not a tar archive"],
  ["that is empty", () => Buffer.alloc(0), "is incomplete"],
])("an archive %s is refused", async (_what, make, message) => {
  await expect(check(make())).rejects.toThrow(message);
});
