/** `skep docs --export`: writes the manual's pages, examples and templates into a directory. */
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import type { ManualFiles } from "../../shared/docker-api/manual-files.js";
import { BadValueError } from "../errors.js";

const REASONS: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EEXIST: "it exists, and is not a directory",
  ENOSPC: "the disk is full",
  ENOTDIR: "a part of the path is not a directory",
  EROFS: "the file system is read-only",
};

/** @throws BadValueError if the directory has files, or cannot be written */
export function exportManual({ pictures, texts }: ManualFiles, directory: string): void {
  const write = (path: string, content: string | Buffer, mode: number): void => {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content, { mode });
  };
  try {
    if (directory === "") throw new Error("the name of the directory is empty");
    mkdirSync(directory, { recursive: true });
    if (readdirSync(directory).length > 0) throw new Error("the directory is not empty");
    for (const [path, text] of Object.entries(texts))
      write(path, text, text.startsWith("#!") ? 0o755 : 0o644);
    for (const [path, picture] of Object.entries(pictures))
      write(path, Buffer.from(picture, "base64"), 0o644);
  } catch (cause) {
    const { code = "", message: reason } = cause as NodeJS.ErrnoException;
    const message = `cannot write the manual to "${directory}": ${REASONS[code] ?? reason}`;
    throw new BadValueError(message, { cause });
  }
}
