/** Builds the Dockerfile of the PostgreSQL recipe on the hosts of a laboratory. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { buildOnDebian } from "../../deploy/lab/images/build-on-debian.js";
import type { LabHost } from "../../deploy/lab/layout.js";

export const RECIPE_FOLDER = fileURLToPath(
  new URL("../../deploy/recipes/postgres", import.meta.url),
);
export const DATABASE_IMAGE = "recipes/postgres:1";

/** Gives the hosts `DATABASE_IMAGE`. */
export function buildDatabaseImage(hosts: readonly LabHost[]): Promise<void> {
  return buildOnDebian(hosts, RECIPE_FOLDER, DATABASE_IMAGE);
}

/** Copies the recipe for an engine that reaches no mirror, so that its build takes the packages from `DATABASE_IMAGE`. */
export function copyRecipe(folder: string): void {
  cpSync(RECIPE_FOLDER, folder, { recursive: true });
  const file = join(folder, "compose.yaml");
  const cached = `build: { cache_from: ["${DATABASE_IMAGE}"],`;
  writeFileSync(file, readFileSync(file, "utf8").replace("build: {", cached));
}
