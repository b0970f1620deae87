/** Packs a file or a folder as a tar archive, one chunk after the other. */
import { createReadStream } from "node:fs";
import { lstat, readdir, readlink, stat } from "node:fs/promises";
import { join } from "node:path";

import { BLOCK_BYTES, encodeHeader, padding, type TarEntry } from "../../shared/tar/tar-header.js";
import { BadValueError } from "../errors.js";

const READ_BYTES = 256 * 1024;

interface PackOptions {
  /**
   * Chooses entries by their name in the archive. `descend` leaves out a folder's own entry, but
   * not its contents.
   */
  readonly select?: (name: string) => "pack" | "skip" | "descend";
  readonly owner?: Pick<TarEntry, "gid" | "uid">;
  /** Keeps only what Git does: no times, and of a mode whether the owner may execute. */
  readonly isPortable?: boolean;
}

/**
 * @param name the name of the file or folder in the archive
 * @param links `follow`: a link at `path` itself is replaced by what it refers to
 */
export async function* packFiles(
  path: string,
  name: string,
  links: "follow" | "keep",
  options: PackOptions = {},
): AsyncIterable<Buffer> {
  yield* packEntry(path, name, links, options);
  yield Buffer.alloc(2 * BLOCK_BYTES);
}

async function* packEntry(
  path: string,
  name: string,
  links: "follow" | "keep",
  options: PackOptions,
): AsyncIterable<Buffer> {
  const selection = options.select?.(name) ?? "pack";
  if (selection === "skip") return;
  const found = await (links === "follow" ? stat(path) : lstat(path));
  if (selection === "descend" && !found.isDirectory()) return;
  const { size } = found;
  const { mode, mtimeMs } = options.isPortable ? { mode: found.mode & 0o100, mtimeMs: 0 } : found;
  const { gid, uid } = options.owner ?? found;
  const common = { gid, uid, mode: mode & 0o7777, mtime: mtimeMs / 1000, target: "", size: 0 };
  if (found.isDirectory()) {
    if (selection === "pack")
      yield encodeHeader({ ...common, kind: "directory", path: `${name}/` });
    for (const child of (await readdir(path)).sort())
      yield* packEntry(join(path, child), `${name}/${child}`, "keep", options);
  } else if (found.isSymbolicLink()) {
    const target = await readlink(path);
    yield encodeHeader({ ...common, kind: "symbolic-link", path: name, target });
  } else if (found.isFile()) {
    yield* packContent(path, { ...common, kind: "file", path: name, size });
  }
  // Sockets, pipes and devices of this host have no meaning elsewhere.
}

async function* packContent(path: string, entry: TarEntry): AsyncIterable<Buffer> {
  const { size } = entry;
  yield encodeHeader(entry);
  let bytes = 0;
  if (size > 0) {
    // Reading goes up to the size in the header: the file may be growing.
    const options = { highWaterMark: READ_BYTES, end: size - 1 };
    for await (const chunk of createReadStream(path, options) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  if (bytes < size) throw new BadValueError(`${path} became shorter while it was read`);
  yield padding(size);
}
