/** Reads the archive of `docker save` while it is written, into a file for each entry that is needed. */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { TarReader } from "../../shared/tar/tar-reader.js";
import { type Caller, runProgram } from "./programs.js";

/** The types of entries in a tar header. */
const HARD_LINK = "1";
const SYMBOLIC_LINK = "2";

export interface SavedImage {
  /** The path of its configuration. */
  readonly config: string;
  /** The paths of the layers, with undefined for each layer that was left out. */
  readonly layers: readonly (string | undefined)[];
}

export interface SaveRequest {
  readonly image: string;
  readonly folder: string;
  /** Digests of content to leave out. Only Docker 25 and later name the entries by them. */
  readonly unneeded: ReadonlySet<string>;
}

/** @throws ClusterError, and the errors of files */
export async function saveImage(
  caller: Caller,
  { folder, image, unneeded }: SaveRequest,
): Promise<SavedImage> {
  const files = new Map<string, string>();
  const links = new Map<string, string>();
  let current: string | undefined;
  const reader = new TarReader({
    entry({ path, size, target, type }) {
      if (type === SYMBOLIC_LINK) links.set(path, posix.join(path, "..", target));
      if (type === HARD_LINK) links.set(path, target);
      const isNeeded = size > 0 && !unneeded.has(path.replace("blobs/sha256/", "sha256:"));
      current = isNeeded ? join(folder, String(files.size)) : undefined;
      if (current === undefined) return;
      files.set(path, current);
      writeFileSync(current, "");
    },
    content(bytes) {
      if (current !== undefined) appendFileSync(current, bytes);
    },
  });
  const what = `reading the image ${image}`;
  await runProgram(caller, ["docker", "save", "--", image], {
    what,
    onOutput: (chunk) => reader.write(chunk),
  });
  reader.end();
  const fileOf = (path: string): string | undefined => files.get(links.get(path) ?? path);
  const [{ Config, Layers }] = JSON.parse(
    readFileSync(required(fileOf("manifest.json")), "utf8"),
  ) as [{ readonly Config: string; readonly Layers: readonly string[] }];
  return { config: required(fileOf(Config)), layers: Layers.map(fileOf) };
}

/** @throws FailedPreconditionError */
export function required(path: string | undefined): string {
  if (path !== undefined) return path;
  throw new FailedPreconditionError("the archive of docker save lacks a part of the image");
}
