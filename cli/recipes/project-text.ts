/** Reads and writes the text files of a project, which keep their encodings, modes and links. */
import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";

import { MIB } from "../../shared/core/bytes.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { decodeText, type encodingOf } from "../../shared/text-file.js";
import { BadValueError } from "../errors.js";
import { shownPath } from "../stacks/project-files.js";

/**
 * Marks a file that is being written. A repeated command replaces such a file if an interruption
 * has left it.
 */
const TEMPORARY_SUFFIX = ".skep-new";

/** A recipe's files have a few KiB, whereas a dump in their directory may not fit into the memory. */
const SEARCHED_BYTES_MAX = MIB;

/**
 * @returns the text without a byte-order mark, in which each line ends with `\n`
 * @throws InvalidArgumentError if the file is not text
 */
export function readIfExists(path: string): string | undefined {
  if (!existsSync(path)) return undefined;
  if (!statSync(path).isFile()) throw new InvalidArgumentError(`${shownPath(path)} is not a file`);
  const text = decodeText(readFileSync(path), shownPath(path));
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

/**
 * Reads a file well enough to search it for ASCII text. The result is empty for anything that
 * cannot be a file of a recipe.
 */
export function readForSearch(path: string): string {
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > SEARCHED_BYTES_MAX) return "";
    return readIfExists(path) ?? "";
  } catch (error) {
    if (error instanceof InvalidArgumentError) return readFileSync(path, "latin1");
    if (error instanceof Error && "syscall" in error) return "";
    throw error;
  }
}

export function encode(text: string, encoding: ReturnType<typeof encodingOf>): Buffer {
  const bytes = Buffer.from(text, encoding === "utf-8" ? "utf8" : "utf16le");
  return encoding === "utf-16be" ? bytes.swap16() : bytes;
}

/** Neither a full disk nor a power cut may cut the user's file short. */
export function writeWhole(path: string, content: Buffer): void {
  const former = statSync(path, { throwIfNoEntry: false });
  const target = former === undefined ? path : realpathSync(path);
  const temporary = target + TEMPORARY_SUFFIX;
  mkdirSync(dirname(target), { recursive: true });
  rmSync(temporary, { force: true });
  const file = openSync(temporary, "wx", former?.mode);
  try {
    writeFileSync(file, content);
    fsyncSync(file);
  } catch (error) {
    rmSync(temporary);
    throw error;
  } finally {
    closeSync(file);
  }
  if (former !== undefined) chmodSync(temporary, former.mode);
  renameSync(temporary, target);
}

/** Turns the error of a system call into an error for the user, and returns other errors unchanged. */
export function explainFileError(summary: string, error: unknown): unknown {
  if (!(error instanceof Error && "syscall" in error)) return error;
  return new BadValueError(`${summary}: ${error.message}`, { cause: error });
}
