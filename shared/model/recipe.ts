/** The labels by which clients and managers recognize the services that `x-postgres` stands for. */
import type { ServiceSpec } from "../docker-api/service-spec.js";
import { dataMounts } from "./default-order.js";

/** The managers that read this format replace a service when the recipe takes its place. */
export const RECIPE_FORMAT = 11;

/** The labels of the database's service. */
export const RECIPE_LABELS = {
  /** The program and its major release, which decides the format of the data. */
  kind: "skep.recipe",
  /** It grows with each change of the recipe's programs. */
  revision: "skep.recipe.revision",
  database: "skep.recipe.database",
  /** The digest of what the project's files say about the database. */
  settings: "skep.recipe.settings",
} as const;

/** Marks the services that only a move needs. They write to no volume. The value is the full name of the database's service. */
export const FORMER_LABEL = "skep.recipe.former-of";

/** Marks the secret that Skep has made from `POSTGRES_PASSWORD`. */
export const FROM_VARIABLE_LABEL = "skep.recipe.from-variable";

/** The members find the password of the application's user in this file. */
export const PASSWORD_TARGET = "db_password";

export function isRecipe({ Labels }: Pick<ServiceSpec, "Labels">): boolean {
  return Labels?.[RECIPE_LABELS.kind] !== undefined;
}

/**
 * Whether the recipe takes the place of another program, or gives it back. A project's copy of the recipe
 * has no labels either, but it has the same volumes.
 */
export function swapsRecipe(before: ServiceSpec, after: ServiceSpec): boolean {
  const sources = dataMounts(before.TaskTemplate).map(({ Source }) => Source);
  const keepsData = dataMounts(after.TaskTemplate).some(({ Source }) => sources.includes(Source));
  return isRecipe(before) !== isRecipe(after) && !keepsData;
}
