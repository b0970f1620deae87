/**
 * Unpacks a tar archive whose content is not trusted: nothing is written outside of the target. No
 * link is followed, because this archive or an earlier one may have brought it from a container.
 */
import { createWriteStream } from "node:fs";
import { chmod, link, lstat, mkdir, rm, symlink, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";

import type { TarEntry } from "../../shared/tar/tar-header.js";
import { BadValueError } from "../errors.js";
import type { CopyTarget } from "./copy-target.js";
import { readArchive } from "./read-archive.js";

/** @throws InvalidArgumentError */
export async function unpackFiles(
  archive: AsyncIterable<Buffer>,
  { folder, name }: CopyTarget,
  warn: (message: string) => void,
): Promise<void> {
  const links: TarEntry[] = [];
  const folders: { readonly entry: TarEntry; readonly path: string }[] = [];
  const placeOf = async (path: string): Promise<string> => {
    const parts = [name, ...partsBelowRoot(path)];
    for (let count = 1; count < parts.length; count++)
      await requireFolder(join(folder, ...parts.slice(0, count)));
    return join(folder, ...parts);
  };
  for await (const { content, entry } of readArchive(archive, warn)) {
    const path = await placeOf(entry.path);
    if (entry.kind === "directory") {
      await makeFolder(path);
      folders.push({ entry, path });
    } else if (entry.kind === "file") {
      await removeOther(path);
      await pipeline(Readable.from(content, { objectMode: false }), createWriteStream(path));
      await chmod(path, entry.mode);
      await utimes(path, entry.mtime, entry.mtime);
    } else links.push(entry);
  }
  for (const entry of links) {
    const path = await placeOf(entry.path);
    await removeOther(path);
    await (entry.kind === "hard-link"
      ? link(await placeOf(entry.target), path)
      : symlink(entry.target, path));
  }
  // Folders get their mode and time last, because writing into a folder changes its time, and may
  // need other permissions.
  for (const { entry, path } of folders.toReversed()) {
    await chmod(path, entry.mode);
    await utimes(path, entry.mtime, entry.mtime);
  }
}

/** The engine's archives begin with the name of what was copied. */
function partsBelowRoot(path: string): readonly string[] {
  const parts = path.split("/").filter((part) => part !== "" && part !== ".");
  if (parts.includes("..")) throw new BadValueError(`the archive has an unsafe path: ${path}`);
  return parts.slice(1);
}

async function makeFolder(path: string): Promise<void> {
  await mkdir(path).catch(async (error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    await requireFolder(path);
  });
}

/** @throws BadValueError */
async function requireFolder(path: string): Promise<void> {
  const found = await lstat(path);
  if (found.isDirectory()) return;
  const kind = found.isSymbolicLink() ? "a symbolic link" : "not a directory";
  throw new BadValueError(`cannot copy a directory to ${path}, which is ${kind}`);
}

/** Replaces a link instead of writing to what it refers to. */
async function removeOther(path: string): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found?.isDirectory() === true) throw new BadValueError(`${path} is a directory`);
  if (found === undefined) await lstat(dirname(path));
  else await rm(path);
}
