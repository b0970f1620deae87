/** Recognizes copies of the recipe for PostgreSQL by their content, because release 0.4.0 wrote no record. */
import { existsSync } from "node:fs";
import { join } from "node:path";

import { readForSearch } from "./project-text.js";

export function isPostgresCopy(folder: string): boolean {
  return readForSearch(join(folder, "patroni.yaml")).includes("db-fence");
}

/**
 * `git restore .` after an update brings the files of 0.4.0 back, but leaves the untracked record and
 * `programs/`. The Dockerfile then shows which scripts are in use.
 */
export function isPostgresOfFirstRelease(folder: string, recordPath: string): boolean {
  if (!existsSync(join(folder, "programs"))) return !existsSync(recordPath);
  const dockerfile = readForSearch(join(folder, "Dockerfile"));
  return dockerfile.includes("COPY bin/") && !dockerfile.includes("programs/");
}
