// The script of the Debian package that lets Docker start after a power failure.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { ROOT } from "./package-error.js";

const SCRIPT = join(ROOT, "deploy", "debian", "remove-unfinished-volumes");

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "skep-data root-"));
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

function addVolume(path: string, files: Record<string, string>): void {
  mkdirSync(join(root, path, "_data"), { recursive: true });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(root, path, name), content);
}

const run = (): string => execFileSync("sh", [SCRIPT, root], { encoding: "utf8" });
const entriesOf = (path: string): string[] =>
  readdirSync(join(root, path), { recursive: true, encoding: "utf8" }).sort();

test.each([
  ["are empty", "volumes", ""],
  ["are zeros", "volumes", "\0".repeat(80)],
  ["are empty, with userns-remap", "231072.231072/volumes", ""],
])("a volume is removed if its options %s", (_name, volumes, options) => {
  addVolume(`${volumes}/new`, { "opts.json": options });
  expect(run()).toContain("removed the volume new,");
  expect(entriesOf(volumes)).toEqual([]);
});

test("a volume with files keeps them", () => {
  addVolume("volumes/quota", { "opts.json": "", "_data/.hidden": "precious" });
  expect(run()).toContain("the volume quota has lost its options");
  expect(entriesOf("volumes/quota")).toEqual(["_data", "_data/.hidden"]);
});

test("volumes with complete options, or without any, are unchanged", () => {
  addVolume("volumes/share", { "opts.json": '{"MountType":"nfs","Quota":{"Size":0}}' });
  addVolume("volumes/ancient", { "opts.json": "null" });
  addVolume("volumes/plain", { "_data/opts.json": "" });
  addVolume("volumes/empty", {});
  const before = entriesOf("volumes");
  expect(run()).toBe("");
  expect(entriesOf("volumes")).toEqual(before);
});

test("nothing happens before Docker's first start", () => {
  expect(run()).toBe("");
  expect(entriesOf(".")).toEqual([]);
});
