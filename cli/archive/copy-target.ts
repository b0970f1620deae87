/** Where a copy ends up, by the rules of `docker cp`. */
import { posix } from "node:path";

import { BadValueError } from "../errors.js";

export interface CopySource {
  /** The path, without `/.` at its end. */
  readonly path: string;
  readonly kind: "directory" | "other";
  /** The value is `contents` if the path ended with `/.`. */
  readonly copied: "contents" | "itself";
}

export interface CopyDestination {
  /** The path as the user wrote it. */
  readonly path: string;
  readonly kind: "absent" | "directory" | "other";
}

/** The file or folder that is created or replaced: `folder/name`. */
export interface CopyTarget {
  readonly folder: string;
  readonly name: string;
}

/** Separates `/.` from a path. */
export function parseSource(path: string): Pick<CopySource, "copied" | "path"> {
  const isContents = /(?:^|\/)\.$/.test(path);
  return {
    path: posix.normalize(path).replace(/(?<=.)\/$/, ""),
    copied: isContents ? "contents" : "itself",
  };
}

/** @throws BadValueError */
export function chooseTarget(source: CopySource, destination: CopyDestination): CopyTarget {
  const { kind, path } = destination;
  const isFolder = source.kind === "directory";
  if (kind === "other" && isFolder)
    throw new BadValueError(`cannot copy a directory to the file ${path}`);
  if (kind === "other" && path.endsWith("/")) throw new BadValueError(`${path} is not a directory`);
  if (kind === "absent" && !isFolder && path.endsWith("/"))
    throw new BadValueError(`the directory ${path} must exist`);
  const isInside = kind === "directory" && !(isFolder && source.copied === "contents");
  if (isInside) return { folder: path, name: posix.basename(source.path) };
  const whole = posix.normalize(path).replace(/(?<=.)\/$/, "");
  const name = posix.basename(whole);
  // The root, and paths such as `..`, have no name of their own.
  if (name === "" || name === "." || name === "..") return { folder: whole, name: "." };
  return { folder: posix.dirname(whole), name };
}
