/** Reads and writes the text files of a project, which keep their encodings, line ends, modes and links. */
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
import { decodeText, encodingOf } from "../../shared/text-file.js";
import { shownPath } from "../stack/project-files.js";

/** Of a file that is being written. A repetition replaces the one that an interruption has left. */
export const TEMPORARY_SUFFIX = ".skep-new";

/** A recipe's files have a few KiB, whereas a dump in their directory may not fit into the memory. */
const SEARCHED_BYTES_MAX = MIB;

const BYTE_ORDER_MARK = "\uFEFF";

/**
 * @returns the text without a byte-order mark, in which each line ends with `\n`
 * @throws InvalidArgumentError if it is no text
 */
export function readIfExists(path: string): string | undefined {
  if (!existsSync(path)) return undefined;
  if (!statSync(path).isFile()) throw new InvalidArgumentError(`${shownPath(path)} is not a file`);
  const text = decodeText(readFileSync(path), shownPath(path));
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

/** Good enough to search for ASCII. It is empty for whatever cannot be a file of a recipe. */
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

/** The bytes for `text` in the form of the file. Linux runs a script only in UTF-8 with plain line ends. */
export function inFormOf(path: string, text: string): Buffer {
  if (text.startsWith("#!") || !existsSync(path)) return Buffer.from(text);
  const bytes = readFileSync(path);
  const encoding = encodingOf(bytes, shownPath(path));
  const former = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes);
  const start = former.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : "";
  const lineEnd = /\r?\n/.exec(former)?.[0] ?? "\n";
  return encode(start + text.replaceAll("\n", lineEnd), encoding);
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
