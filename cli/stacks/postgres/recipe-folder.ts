/** Finds the files of `deploy/recipes/`, which belong to this Skep and its version. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The code of the bundled `skep` is one level below the bundle's folder. The sources run only in tests. */
const BUNDLED = fileURLToPath(new URL("../recipes", import.meta.url));
const IN_SOURCES = fileURLToPath(new URL("../../../deploy/recipes", import.meta.url));

export function recipePath(name: string): string {
  return join(existsSync(BUNDLED) ? BUNDLED : IN_SOURCES, name);
}
