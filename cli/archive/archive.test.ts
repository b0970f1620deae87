import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { encodeHeader, padding, type TarEntry } from "../../shared/tar/tar-header.js";
import { chooseTarget, parseSource } from "./copy-target.js";
import { packFiles } from "./pack-files.js";
import { unpackFiles } from "./unpack-files.js";

const LONG = `${"long-name-".repeat(15)}é`;

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-archive-"));
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

async function unpack(archive: AsyncIterable<Buffer>): Promise<string[]> {
  const warnings: string[] = [];
  await unpackFiles(archive, { folder, name: "to" }, (message) => warnings.push(message));
  return warnings;
}

/** An archive in pieces that end anywhere. */
async function* archiveOf(
  entries: readonly (Partial<TarEntry> & { readonly content?: string })[],
): AsyncIterable<Buffer> {
  const parts = entries.flatMap(({ content = "", ...entry }) => {
    const bytes = Buffer.from(content);
    const common = { kind: "file", mode: 0o644, uid: 0, gid: 0, mtime: 1, target: "" } as const;
    const header = encodeHeader({ ...common, path: "x", ...entry, size: bytes.length });
    return [header, bytes, padding(bytes.length)];
  });
  const whole = Buffer.concat([...parts, Buffer.alloc(1024)]);
  for (let at = 0; at < whole.length; at += 333) yield whole.subarray(at, at + 333);
  await Promise.resolve();
}

test("a folder is the same after it was packed and unpacked", async () => {
  const from = join(folder, "from");
  mkdirSync(join(from, "sub"), { recursive: true });
  writeFileSync(join(from, "sub", LONG), "x".repeat(1_000_000));
  writeFileSync(join(from, "empty"), "");
  chmodSync(join(from, "empty"), 0o751);
  symlinkSync("sub", join(from, "link"));
  expect(await unpack(packFiles(from, "from", "keep"))).toEqual([]);
  const to = join(folder, "to");
  expect(readdirSync(to, { recursive: true }).toSorted()).toEqual(
    readdirSync(from, { recursive: true }).toSorted(),
  );
  expect(readFileSync(join(to, "sub", LONG), "utf8")).toBe("x".repeat(1_000_000));
  expect(statSync(join(to, "empty")).mode & 0o777).toBe(0o751);
  expect(readlinkSync(join(to, "link"))).toBe("sub");
});

describe("an archive of a hostile container", () => {
  test("cannot name a file outside of the target", async () => {
    const archive = archiveOf([{ path: "x/../../outside", content: "bad" }]);
    await expect(unpack(archive)).rejects.toThrow("unsafe path: x/../../outside");
  });

  test("cannot write through its own links", async () => {
    const outside = join(folder, "outside");
    mkdirSync(outside);
    const archive = archiveOf([
      { path: "x", kind: "directory" },
      { path: "x/link", kind: "symbolic-link", target: outside },
      { path: "x/link/file", content: "bad" },
    ]);
    await expect(unpack(archive)).rejects.toThrow("ENOENT");
    expect(readdirSync(outside)).toEqual([]);
  });

  test.each<[string, Parameters<typeof archiveOf>[0]]>([
    ["a folder", [{ path: "x/link", kind: "directory", mode: 0o777 }]],
    ["a file", [{ path: "x/link/file", content: "bad" }]],
    ["a link", [{ path: "x/link/file", kind: "symbolic-link", target: "bad" }]],
    ["a hard link", [{ path: "x/stolen", kind: "hard-link", target: "x/link/file" }]],
  ])("cannot put %s behind the link of an earlier copy", async (_, entries) => {
    const outside = join(folder, "outside");
    mkdirSync(outside, { mode: 0o700 });
    writeFileSync(join(outside, "file"), "mine");
    const root = { path: "x", kind: "directory", mode: 0o755 } as const;
    await unpack(archiveOf([root, { path: "x/link", kind: "symbolic-link", target: outside }]));
    await expect(unpack(archiveOf([root, ...entries]))).rejects.toThrow("which is a symbolic link");
    expect(readFileSync(join(outside, "file"), "utf8")).toBe("mine");
    expect(statSync(outside).mode & 0o777).toBe(0o700);
  });

  test("cannot make a link behind another one", async () => {
    const outside = join(folder, "outside");
    mkdirSync(outside);
    const archive = archiveOf([
      { path: "x", kind: "directory", mode: 0o755 },
      { path: "x/link", kind: "symbolic-link", target: outside },
      { path: "x/link/second", kind: "symbolic-link", target: "bad" },
    ]);
    await expect(unpack(archive)).rejects.toThrow("to/link");
    expect(readdirSync(outside)).toEqual([]);
  });

  test("is refused if it ends early", async () => {
    const whole = archiveOf([{ path: "x", content: "y".repeat(5_000) }]);
    const cut = (async function* () {
      for await (const chunk of whole) {
        yield chunk;
        return;
      }
    })();
    await expect(unpack(cut)).rejects.toThrow("the tar archive is incomplete");
  });
});

describe("the target of a copy", () => {
  const FILE = { path: "/src/f", kind: "other", copied: "itself" } as const;
  const FOLDER = { path: "/src/d", kind: "directory", copied: "itself" } as const;
  const CONTENTS = { ...FOLDER, copied: "contents" } as const;

  test.each([
    [FILE, "/to", "absent", "/", "to"],
    [FILE, "/to", "other", "/", "to"],
    [FILE, "/to", "directory", "/to", "f"],
    [FOLDER, "/a/to", "absent", "/a", "to"],
    [FOLDER, "/a/to/", "absent", "/a", "to"],
    [FOLDER, "/a/to", "directory", "/a/to", "d"],
    [CONTENTS, "/a/to", "directory", "/a", "to"],
    [CONTENTS, "/", "directory", "/", "."],
    [CONTENTS, ".", "directory", ".", "."],
  ] as const)("of %o to %s (%s) is %s, %s", (source, path, kind, inFolder, name) => {
    expect(chooseTarget(source, { path, kind })).toEqual({ folder: inFolder, name });
  });

  test.each([
    [FOLDER, "/to", "other", "cannot copy a directory to the file /to"],
    [FILE, "/to/", "absent", "the directory /to/ must exist"],
  ] as const)("of %o to %s (%s) is refused", (source, path, kind, message) => {
    expect(() => chooseTarget(source, { path, kind })).toThrow(message);
  });

  test.each([
    ["/a/b/.", "/a/b", "contents"],
    ["a/b/", "a/b", "itself"],
    ["/", "/", "itself"],
    [".", ".", "contents"],
  ])("%s", (path, clean, copied) => {
    expect(parseSource(path)).toEqual({ path: clean, copied });
  });
});
