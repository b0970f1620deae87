/** How the options of a volume are synced, with a script in the place of `sync`. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { EngineClient } from "../../shared/engine/engine-client.js";
import type { NodeId } from "../../shared/model/ids.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import type { EngineVolume } from "../engine/docker/volume-ids.js";
import { VolumeEngine } from "./volume-engine.js";

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "skep-sync-"));
  mkdirSync(join(root, "volumes", "notes"), { recursive: true });
  writeFileSync(join(root, "volumes", "notes", "opts.json"), "{}");
  vi.stubEnv("PATH", `${root}:${process.env["PATH"]}`);
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

/** @param before runs when `sync` has started @returns the paths of each call that has succeeded */
async function syncNotes(before = ""): Promise<string[]> {
  const script = `#!/bin/sh
cd ${root}
${before}
for path; do test -e "$path" || exit 1; done
echo "[$*]" >> calls`;
  writeFileSync(join(root, "sync"), script, { mode: 0o755 });
  const client = new EngineClient(() => join(root, "no.sock"), systemClock);
  const volume = { Name: "notes", Mountpoint: join(root, "volumes", "notes", "_data") };
  await new VolumeEngine(client, "n1" as NodeId).syncVolume(volume as EngineVolume);
  return readFileSync(join(root, "calls"), "utf8").replaceAll(`${root}/`, "").trim().split("\n");
}

test("only the file of options and its folders are synced", async () => {
  expect(await syncNotes()).toEqual(["[volumes/notes/opts.json volumes/notes volumes]"]);
});

test("all file systems are synced if the engine's folder cannot be seen", async () => {
  rmSync(join(root, "volumes"), { recursive: true });
  expect(await syncNotes()).toEqual(["[]"]);
});

test("the volume may be removed meanwhile", async () => {
  expect(await syncNotes("rm -rf volumes/notes")).toEqual(["[]"]);
});

test("a failure of the disk is an error", async () => {
  const failForPaths = "if [ $# -gt 0 ]; then echo 'Input/output error' >&2; exit 1; fi";
  await expect(syncNotes(failForPaths)).rejects.toThrow("Input/output error");
});
