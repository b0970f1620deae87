/** Builds the Dockerfile of the PostgreSQL recipe on the hosts of a laboratory. */
import { fileURLToPath } from "node:url";

import { buildOnDebian } from "../../deploy/lab/images/build-on-debian.js";
import type { LabHost } from "../../deploy/lab/layout.js";

export const RECIPE_FOLDER = fileURLToPath(
  new URL("../../deploy/recipes/postgres", import.meta.url),
);
export const DATABASE_IMAGE = "recipes/postgres:1";

/** Gives the hosts `DATABASE_IMAGE`, and the cache with which `skep deploy` builds the recipe there. */
export function buildDatabaseImage(hosts: readonly LabHost[]): Promise<void> {
  return buildOnDebian(hosts, RECIPE_FOLDER, DATABASE_IMAGE);
}
