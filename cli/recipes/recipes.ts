/** What `skep add` knows about each recipe. Their files are in `deploy/recipes/`. */
import { existsSync } from "node:fs";
import { join } from "node:path";

import { docsCommand } from "../../shared/model/docs-command.js";
import { UsageError } from "../errors.js";
import { POSTGRES_CHANGES, type RecipeChange } from "./postgres-changes.js";
import { readForSearch } from "./project-text.js";

export interface Recipe {
  readonly name: string;
  readonly usage: string;
  /** The advice for a project that already uses one of the recipe's names. */
  readonly ifTaken: string;
  readonly changes: readonly RecipeChange[];
  /** Recognizes a copy that has no record. */
  isCopy(folder: string): boolean;
  /** Whether a copy has the files of the first release, which wrote no record. */
  isOfFirstRelease(folder: string, recordPath: string): boolean;
}

export const RECIPES: readonly Recipe[] = [
  {
    name: "postgres",
    usage: `Give each service that uses the database these settings, in the form that its driver expects:

    environment:
      PGHOST: db
      PGUSER: app
      PGDATABASE: app
      PGSSLMODE: disable # the database has no TLS, which some drivers require by default
    secrets: [db_password] # the password is in /run/secrets/db_password
    depends_on:
      db: { condition: service_healthy }

A service that lists its networks also needs \`default\`. Then run \`skep deploy\` on a cluster with at least three managers.
The files are yours to read and to change. ${docsCommand("guides/postgres")} covers backups, upgrades and failures.`,
    ifTaken: `If that is a database with data, first follow ${docsCommand("guides/postgres moving-a-database-in")}.`,
    changes: POSTGRES_CHANGES,
    isCopy: isPostgresCopy,
    isOfFirstRelease: isPostgresOfFirstRelease,
  },
];

/** @throws UsageError */
export function recipeNamed(name: string): Recipe {
  const recipe = RECIPES.find((known) => known.name === name);
  if (recipe !== undefined) return recipe;
  const names = RECIPES.map((known) => known.name);
  throw new UsageError(`there is no recipe "${name}": choose ${names.join(", ")}`);
}

/** Recognizes a copy by its content, because release 0.4.0 wrote no record. */
function isPostgresCopy(folder: string): boolean {
  return readForSearch(join(folder, "patroni.yaml")).includes("db-fence");
}

/**
 * `git restore .` after an update brings the files of 0.4.0 back, but leaves the untracked record and
 * `programs/`. The Dockerfile then shows which scripts are in use.
 */
function isPostgresOfFirstRelease(folder: string, recordPath: string): boolean {
  if (!existsSync(join(folder, "programs"))) return !existsSync(recordPath);
  const dockerfile = readForSearch(join(folder, "Dockerfile"));
  return dockerfile.includes("COPY bin/") && !dockerfile.includes("programs/");
}
