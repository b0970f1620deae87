/**
 * Finds what features add to the programs for developers, such as a benchmark. Like tests, these files
 * are found by their names, so no list names them.
 */
import { readdirSync } from "node:fs";
import { basename, extname } from "node:path";

import { assert } from "../shared/errors/assert.js";

/**
 * Loads each file `NAME.KIND.ts` below a directory. Such a file must export `KIND`.
 * @returns those exports by their `NAME`, in the order of their paths
 */
export async function loadDeveloperFiles<T>(
  directory: URL,
  kind: string,
): Promise<Record<string, T>> {
  // Tests run the sources, and the programs run their compiled files.
  const suffix = `.${kind}${extname(import.meta.url)}`;
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" });
  const found: Record<string, T> = {};
  for (const path of paths.filter((path) => path.endsWith(suffix)).sort()) {
    const module = (await import(new URL(path, directory).href)) as Record<string, T | undefined>;
    const exported = module[kind];
    assert(exported !== undefined, `${path} does not export ${kind}`);
    found[basename(path, suffix)] = exported;
  }
  return found;
}
