import { mkdtemp, readdir, readFile, readlink, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { readFileIfExists, readReplaceableJson, replaceFile, replaceLink } from "./durable-file.js";
import { silentLogger } from "./ports/logger.js";

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-durable-"));
});

afterEach(async () => {
  await rm(folder, { recursive: true, force: true });
});

test.each(["durable", "soon"] as const)("a file is replaced atomically (%s)", async (safety) => {
  const path = join(folder, "file");
  await replaceFile(path, "a long first text", safety);
  await replaceFile(path, "second", safety);
  expect(await readFile(path, "utf8")).toBe("second");
  expect(await readdir(folder)).toEqual(["file"]);
});

test("file and folder are accessible to this user only, even after a crash", async () => {
  const path = join(folder, "private", "key.pem");
  await replaceFile(path, "one", "durable");
  await writeFile(`${path}.new`, "half of", { mode: 0o644 });
  await replaceFile(path, "two", "durable");
  expect((await stat(path)).mode & 0o777).toBe(0o600);
  expect((await stat(join(folder, "private"))).mode & 0o777).toBe(0o700);
});

test("a link is replaced, even after a crash", async () => {
  const path = join(folder, "links", "link");
  await replaceLink(path, "first");
  await writeFile(`${path}.new`, "");
  await replaceLink(path, "second");
  expect(await readlink(path)).toBe("second");
  expect(await readdir(join(folder, "links"))).toEqual(["link"]);
});

test("a missing file is undefined; an unreadable one is an error", async () => {
  expect(await readFileIfExists(join(folder, "none"))).toBeUndefined();
  await expect(readFileIfExists(folder)).rejects.toThrow("EISDIR");
});

test("new folders are created up to the file, relative paths too", async () => {
  const path = join(folder, "a", "b", "c", "file");
  await replaceFile(path, "text", "durable");
  await replaceFile(relative(process.cwd(), join(folder, "d", "file")), "text", "durable");
  expect(await readdir(folder)).toEqual(["a", "d"]);
});

test.each(["", '{"half": [1, 2', "\0\0\0\0"])(
  "a replaceable file with %j counts as missing",
  async (text) => {
    const path = join(folder, "copy.json");
    await writeFile(path, text);
    const warnings: unknown[] = [];
    const logger = { ...silentLogger, warn: (fields: object) => warnings.push(fields) };
    expect(await readReplaceableJson(path, logger)).toBeUndefined();
    expect(warnings).toMatchObject([{ path }]);
    await replaceFile(path, '{"whole": 1}', "soon");
    expect(await readReplaceableJson(path, undefined)).toEqual({ whole: 1 });
  },
);
