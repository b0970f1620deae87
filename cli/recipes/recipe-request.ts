/** What adding and updating a recipe have in common. */
import type { CommandContext } from "../context.js";
import { BadValueError, UsageError } from "../errors.js";
import type { FileChoice } from "../stacks/find-files.js";
import { STDIN } from "../stacks/project-files.js";
import type { Recipe } from "./recipes.js";

export interface RecipeRequest {
  readonly recipe: Recipe;
  readonly choice: FileChoice;
  /** The folder that has a folder for each recipe. */
  readonly recipes: string;
}

export type RecipeContext = Pick<
  CommandContext,
  "env" | "interrupted" | "readText" | "stderr" | "stdout"
>;

/** @throws UsageError */
export function checkRequest({ choice }: RecipeRequest): void {
  if (choice.files?.includes(STDIN) === true)
    throw new UsageError("the standard input cannot be changed: name a Compose file");
}

/**
 * Turns the error of a system call into an error for the user, and returns other errors unchanged.
 */
export function explainFileError(summary: string, error: unknown): unknown {
  if (!(error instanceof Error && "syscall" in error)) return error;
  return new BadValueError(`${summary}: ${error.message}`, { cause: error });
}
