/**
 * The configuration of a laboratory, stored in its folder before anything else is created. Its
 * current state is always read from the kernel.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { DEFAULT_SETTINGS, type HostSettings } from "./host-settings.js";
import { LabError } from "./lab-error.js";
import { hostsOf } from "./layout.js";

export const RECORD_FILE = "lab.json";
const FORMAT = 1;
const SCRATCH = "scratch";

export interface LabRecord extends HostSettings {
  readonly format: typeof FORMAT;
  readonly hosts: number;
  readonly managers: number;
  /** `whole` once `up` has succeeded, `half` before. */
  readonly made: "half" | "whole";
  /** The process with which the laboratory ends; undefined: it stays until `down`. */
  readonly owner?: string;
  /** `made`: `up` created the folder, so `down` removes it. */
  readonly folder: "made" | "found";
}

/**
 * @returns undefined if the folder contains no laboratory.
 * @throws LabError if it was created by another version.
 */
export function readRecord(dir: string): LabRecord | undefined {
  const path = join(dir, RECORD_FILE);
  if (!existsSync(path)) return undefined;
  const record = parse(readFileSync(path, "utf8"));
  if (record?.format !== FORMAT) {
    throw new LabError(
      `${path} was written by another version: take down the laboratory with that version`,
    );
  }
  return { ...DEFAULT_SETTINGS, ...record };
}

/** @throws LabError if the folder contains other files. */
export function writeFirstRecord(
  dir: string,
  settings: Pick<LabRecord, "hosts" | "managers" | "owner" | keyof HostSettings>,
): LabRecord {
  const found = existsSync(dir);
  if (found && readdirSync(dir).length > 0) {
    throw new LabError(`${dir} is not empty: choose an empty directory`);
  }
  mkdirSync(dir, { recursive: true });
  const record: LabRecord = {
    ...settings,
    format: FORMAT,
    made: "half",
    folder: found ? "found" : "made",
  };
  writeRecord(dir, record);
  return record;
}

/** The folder for temporary files, such as those of `up`. It is removed with the laboratory. */
export function scratchFolder(dir: string): string {
  const folder = join(dir, SCRATCH);
  mkdirSync(folder, { recursive: true });
  return folder;
}

export function writeRecord(dir: string, record: LabRecord): void {
  const path = join(dir, RECORD_FILE);
  writeFileSync(`${path}.new`, `${JSON.stringify(record)}\n`);
  renameSync(`${path}.new`, path);
}

/**
 * Removes only the laboratory's own files. The record goes last, so that an interrupted `down` can
 * be repeated.
 */
export function removeFiles(dir: string, record: LabRecord): void {
  for (const { folder } of hostsOf(dir, record.hosts)) {
    rmSync(folder, { recursive: true, force: true });
  }
  for (const folder of [join(dir, "bin"), join(dir, SCRATCH)]) {
    rmSync(folder, { recursive: true, force: true });
  }
  rmSync(join(dir, `${RECORD_FILE}.new`), { force: true });
  rmSync(join(dir, RECORD_FILE), { force: true });
  if (record.folder === "made" && readdirSync(dir).length === 0) rmdirSync(dir);
}

function parse(text: string): LabRecord | undefined {
  try {
    return JSON.parse(text) as LabRecord;
  } catch {
    return undefined;
  }
}
