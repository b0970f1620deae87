/** Folders of blobs that no manager has open. Each file is named by its digest. */
import { copyFile, link, mkdir, open, readdir, rename } from "node:fs/promises";
import { join } from "node:path";

import { syncCreatedFolders, syncFolder } from "../../../shared/durable-file.js";
import { isDigest } from "./core/manifest.js";

export function imageFolder(managerFolder: string): string {
  return join(managerFolder, "images");
}

export function blobPath(folder: string, digest: string): string {
  return join(folder, digest.slice("sha256:".length));
}

/** The names of the files in the folder, or none if the folder does not exist. */
export async function namesIn(folder: string): Promise<readonly string[]> {
  return await readdir(folder).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return [];
  });
}

export async function digestsIn(folder: string): Promise<readonly string[]> {
  return (await namesIn(folder)).map((name) => `sha256:${name}`).filter(isDigest);
}

/**
 * Gives the folder `to` the blobs durably. Hard links take no room; across two file systems, the
 * blobs are copied.
 */
export async function linkBlobs(
  digests: readonly string[],
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  if (digests.length === 0) return;
  const created = await mkdir(to, { recursive: true, mode: 0o700 });
  const present = new Set(await digestsIn(to));
  for (const digest of digests) {
    if (present.has(digest)) continue;
    const source = blobPath(from, digest);
    const target = blobPath(to, digest);
    await link(source, target).catch(() => copyDurably(source, target));
  }
  await syncFolder(to);
  await syncCreatedFolders(created, to);
}

async function copyDurably(source: string, target: string): Promise<void> {
  const temporary = `${target}.new`;
  await copyFile(source, temporary);
  const file = await open(temporary);
  await file.sync().finally(() => file.close());
  await rename(temporary, target);
}
