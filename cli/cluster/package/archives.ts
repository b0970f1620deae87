/**
 * Writes files as a compressed tar archive, or as a Debian package (deb(5)). The same files and time
 * give the same bytes.
 */
import { dirname } from "node:path/posix";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

import { BLOCK_BYTES, encodeHeader, padding } from "../../../shared/tar/tar-header.js";

/** The files of a package by their paths, which have no leading slash. All files belong to root. */
export type PackageFiles = Map<string, PackageFile>;

export type PackageFile =
  | { readonly kind: "file" | "program"; readonly content: Uint8Array | string }
  | { readonly kind: "link"; readonly target: string };

export interface ArchiveOptions {
  /** The time of all files, in seconds since 1970. */
  readonly time: number;
  readonly compression: "gzip" | "none";
}

/**
 * @param folders dpkg needs an entry for each folder, but tar would change folders that already
 * exist
 */
export async function tarArchive(
  files: PackageFiles,
  folders: "with-folders" | "files-only",
  { compression, time }: ArchiveOptions,
): Promise<Buffer> {
  const paths = new Set(files.keys());
  // Iteration over a Set includes entries added during the loop.
  if (folders === "with-folders") for (const path of paths) paths.add(dirname(path));
  paths.delete(".");
  const common = { uid: 0, gid: 0, mtime: time, mode: 0o755, size: 0, target: "" };
  const blocks = [...paths].sort().flatMap((name) => {
    const file = files.get(name);
    const path = `./${name}`;
    if (file === undefined) return encodeHeader({ ...common, kind: "directory", path: `${path}/` });
    if (file.kind === "link")
      return encodeHeader({ ...common, ...file, kind: "symbolic-link", path, mode: 0o777 });
    const content = typeof file.content === "string" ? Buffer.from(file.content) : file.content;
    const size = content.length;
    const mode = file.kind === "program" ? 0o755 : 0o644;
    return [encodeHeader({ ...common, kind: "file", path, size, mode }), content, padding(size)];
  });
  const tar = Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)]);
  return await promisify(gzip)(tar, compression === "none" ? { level: 0 } : {});
}

export async function debianArchive(
  control: PackageFiles,
  data: PackageFiles,
  options: ArchiveOptions,
): Promise<Buffer> {
  const members = {
    "debian-binary": Buffer.from("2.0\n"),
    "control.tar.gz": await tarArchive(control, "files-only", options),
    "data.tar.gz": await tarArchive(data, "with-folders", options),
  };
  const parts = Object.entries(members).flatMap(([name, content]) => {
    // The format is that of ar(5): name, time, owner, group, mode and size.
    const header = `${name.padEnd(16)}${String(options.time).padEnd(12)}0     0     100644  ${String(content.length).padEnd(10)}\`\n`;
    return [Buffer.from(header), content, Buffer.from("\n".repeat(content.length % 2))];
  });
  return Buffer.concat([Buffer.from("!<arch>\n"), ...parts]);
}
