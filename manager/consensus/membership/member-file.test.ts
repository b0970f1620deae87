import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { readMemberFile, writeMemberFile } from "./member-file.js";

const FILE = { memberId: "1.7", others: [{ memberId: "1.0", address: "192.0.2.1:2377" }] };

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-member-"));
});

afterEach(async () => {
  await rm(folder, { recursive: true });
});

test("is read as it was written, and names its format", async () => {
  await writeMemberFile(folder, FILE);
  expect(await readMemberFile(folder)).toMatchObject(FILE);
  const text = await readFile(join(folder, "member.json"), "utf8");
  expect(JSON.parse(text)).toMatchObject({ format: 1 });
});

test.each([
  ["of release 0.1.0, without a format", JSON.stringify(FILE), undefined],
  [
    "of a later release",
    JSON.stringify({ format: 2, member: "1.7" }),
    /member\.json was written by a later release \(format 2\); this release reads up to 1$/,
  ],
  ["damaged", '{"memberId":', /member\.json is damaged/],
  ["of something else", "[]", /member\.json is damaged/],
])("a file %s", async (_name, text, refusal) => {
  await writeFile(join(folder, "member.json"), text);
  const read = readMemberFile(folder);
  if (refusal === undefined) expect(await read).toMatchObject(FILE);
  else await expect(read).rejects.toThrow(refusal);
});
