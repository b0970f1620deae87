/** Finds the programs that `skepd` starts. They keep their relative paths in the bundle. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** This file is as deep in the sources as its chunk is in the bundle. */
const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** @param path of a built `*-main.ts` or of a script, from the root of the repository */
export function programPath(path: string): string {
  return join(ROOT, path);
}
