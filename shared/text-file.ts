/**
 * Decodes the text files that people write: UTF-8, and UTF-16 with a byte-order mark. Code pages such
 * as Windows-1252 cannot be told apart, so everything else is refused.
 */
import { isUtf8 } from "node:buffer";

import { InvalidArgumentError } from "./errors/cluster-error.js";

const LINE_END = /\r\n|\r|\n/;

/**
 * @param path for messages
 * @returns the text without a byte-order mark, with `\n` as the end of lines
 * @throws InvalidArgumentError with the line and the cause
 */
export function decodeText(bytes: Uint8Array, path: string): string {
  const text = new TextDecoder(encodingOf(bytes, path)).decode(bytes);
  const nul = text.indexOf("\0");
  if (nul >= 0) {
    const line = text.slice(0, nul).split(LINE_END).length;
    throw new InvalidArgumentError(
      `line ${line} of ${path} has a NUL character: save the file as UTF-8 (it may be UTF-16 without a byte-order mark)`,
    );
  }
  // Old Mac files end lines with `\r`; elsewhere a single one belongs to the line.
  return text.includes("\n") ? text.replaceAll("\r\n", "\n") : text.replaceAll("\r", "\n");
}

/** @throws InvalidArgumentError with the first line that is in no known encoding */
export function encodingOf(bytes: Uint8Array, path: string): "utf-8" | "utf-16le" | "utf-16be" {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return "utf-16le";
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return "utf-16be";
  if (isUtf8(bytes)) return "utf-8";
  // One character per byte: no line of UTF-8 depends on another.
  const lines = Buffer.from(bytes).toString("latin1").split(LINE_END);
  const line = lines.findIndex((text) => !isUtf8(Buffer.from(text, "latin1"))) + 1;
  throw new InvalidArgumentError(`line ${line} of ${path} is not UTF-8: save the file as UTF-8`);
}
