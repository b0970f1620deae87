/** Builds the Dockerfile of the PostgreSQL recipe on the hosts of a laboratory. */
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

/** The `members` of `x-postgres` for an engine that reaches no mirror: its build takes the packages from `DATABASE_IMAGE`. */
export const OFFLINE_MEMBERS = `{ build: { cache_from: ["${DATABASE_IMAGE}"] } }`;
