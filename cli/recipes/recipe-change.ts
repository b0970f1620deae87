/** An entry in the list of the changes in a recipe. */

export interface RecipeChange {
  readonly id: string;
  /** `skep deploy` mentions only the fixes that a project lacks. */
  readonly kind: "fix" | "feature";
  readonly summary: string;
}
