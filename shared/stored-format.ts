/**
 * The version of small JSON files in the data folder: the field `format`. Files of release
 * 0.1.0 have none. A new optional field needs no new version: other releases ignore it.
 */
import { FailedPreconditionError } from "./errors/cluster-error.js";

const FORMAT = 1;

export function encodeStored(content: object): string {
  return JSON.stringify({ format: FORMAT, ...content });
}

/**
 * @param path for the message.
 * @throws FailedPreconditionError the file has a later format; SyntaxError it is damaged.
 */
export function decodeStored(path: string, text: string): unknown {
  const content: unknown = JSON.parse(text);
  checkStoredFormat(path, content);
  return content;
}

/** @throws FailedPreconditionError the content of this file has a later format. */
export function checkStoredFormat(path: string, content: unknown): void {
  const format = (content as { readonly format?: unknown } | null | undefined)?.format ?? FORMAT;
  if (typeof format === "number" && format > FORMAT) {
    throw new FailedPreconditionError(
      `${path} was written by a newer release of skepd (format ${format}; this one reads up to ${FORMAT}): start that release again`,
    );
  }
}
