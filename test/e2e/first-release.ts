/** Builds release 0.1.0 from git, to run it together with the current sources. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { unpackedRoot } from "../../deploy/provision/debian-packages.mjs";
import { releaseMissing } from "./release-package.js";

const FIRST_RELEASE = "b8e4330";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const FOLDER = join(ROOT, "node_modules", ".cache", "skep", `release-${FIRST_RELEASE}`);
/** The compiler's output, which all clones on this machine share. It runs with each clone's packages. */
const COMPILED = unpackedRoot({ name: `release-${FIRST_RELEASE}` });

/** Why it cannot be built here; undefined if it can. */
export function firstReleaseMissing(): string | undefined {
  return releaseMissing(FIRST_RELEASE);
}

/** @returns the folder of its compiled sources, which is kept for the next run. */
export function buildFirstRelease(): string {
  if (existsSync(FOLDER)) return join(FOLDER, "dist");
  const building = `${FOLDER}.${process.pid}`;
  rmSync(building, { recursive: true, force: true });
  mkdirSync(building, { recursive: true });
  const archive = execFileSync("git", ["archive", "--format=tar", FIRST_RELEASE], {
    cwd: ROOT,
    maxBuffer: 64 * 1024 * 1024,
  });
  execFileSync("tar", ["-x", "-C", building], { input: archive });
  symlinkSync(join(ROOT, "node_modules"), join(building, "node_modules"));
  if (existsSync(COMPILED)) cpSync(COMPILED, join(building, "dist"), { recursive: true });
  else compile(building);
  renameSync(building, FOLDER);
  return join(FOLDER, "dist");
}

function compile(sources: string): void {
  const tsc = join(ROOT, "node_modules", "typescript", "bin", "tsc");
  const build = ["-p", "tsconfig.build.json", "--noCheck"]; // newer packages have other types
  execFileSync(process.execPath, [tsc, ...build], { cwd: sources });
  const copy = `${COMPILED}.${process.pid}`;
  cpSync(join(sources, "dist"), copy, { recursive: true });
  // Another clone may have been faster.
  if (existsSync(COMPILED)) rmSync(copy, { recursive: true });
  else renameSync(copy, COMPILED);
}
