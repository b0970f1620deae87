/**
 * Writes an update into a copy. The record holds the steps until the last one is done, and each step can be
 * repeated, so an interrupted update is completed and never merged a second time.
 */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
} from "node:fs";
import { dirname, join, posix } from "node:path";

import { mergeText } from "./merge-text.js";
import { inFormOf, readForSearch, readIfExists, writeWhole } from "./project-text.js";
import { recordPathOf } from "./recipe-copy.js";
import {
  type FileEdit,
  type FileMove,
  formatRecord,
  type RecipeRecord,
  type UpdateSteps,
} from "./recipe-record.js";

export function beginUpdate(
  folder: string,
  record: RecipeRecord,
  { edits, moves }: UpdateSteps,
): RecipeRecord {
  const begun = { ...record, unfinished: { moves, edits } };
  writeRecord(folder, begun);
  return begun;
}

export function completeUpdate(folder: string, { unfinished, ...record }: RecipeRecord): void {
  const { edits = [], moves = [] } = unfinished ?? {};
  for (const move of moves) applyMove(folder, move);
  for (const edit of edits) applyEdit(folder, edit);
  for (const path of [...moves.map(({ from }) => from), ...edits.map((edit) => edit.path)])
    removeEmptyFolders(folder, posix.dirname(path));
  writeRecord(folder, record);
}

/** @returns the paths of the recipe's scripts that had the line ends or the encoding of Windows */
export function repairScripts(folder: string, { files }: RecipeRecord): string[] {
  const repaired: string[] = [];
  for (const name of Object.keys(files)) {
    const path = join(folder, name);
    const text = readForSearch(path);
    if (!text.startsWith("#!")) continue;
    const bytes = readFileSync(path);
    if (bytes.toString("latin1", 0, 2) === "#!" && !bytes.includes("\r\n")) continue;
    writeWhole(path, Buffer.from(readIfExists(path) ?? ""));
    repaired.push(name);
  }
  return repaired;
}

function writeRecord(folder: string, record: RecipeRecord): void {
  writeWhole(recordPathOf(folder), Buffer.from(formatRecord(record)));
}

function applyMove(folder: string, { from, to }: FileMove): void {
  if (lstatSync(join(folder, from), { throwIfNoEntry: false }) === undefined) return;
  mkdirSync(dirname(join(folder, to)), { recursive: true });
  renameSync(join(folder, from), join(folder, to));
}

/** The user may have edited the file since an interruption, so the edit is itself a merge. */
function applyEdit(folder: string, edit: FileEdit): void {
  const path = join(folder, edit.path);
  const yours = readIfExists(path);
  const text = mergeText({ base: edit.before, yours, recipe: edit.after });
  if (text === yours) return;
  if (text === undefined) rmSync(path);
  else writeWhole(path, inFormOf(path, text));
}

function removeEmptyFolders(folder: string, name: string): void {
  if (name === ".") return;
  const path = join(folder, name);
  if (existsSync(path) && readdirSync(path).length === 0) rmdirSync(path);
  removeEmptyFolders(folder, posix.dirname(name));
}
