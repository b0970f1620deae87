/** Runs `skep add` on the files of a project, with the recipes of this checkout or with made-up ones. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { BadValueError } from "../cli/errors.js";
import { addRecipe } from "../cli/recipes/add-recipe.js";
import type { RecipeRequest } from "../cli/recipes/recipe-request.js";
import { recipeNamed } from "../cli/recipes/recipes.js";
import { firstRecord } from "../cli/recipes/shipped-recipe.js";
import { updateRecipe } from "../cli/recipes/update-recipe.js";
import { decodeText } from "../shared/text-file.js";
import { ProjectFolder } from "./project-folder.js";
import { CapturedStream } from "./setup/run-skep.js";

export const RECIPES_FOLDER = fileURLToPath(new URL("../deploy/recipes", import.meta.url));
export const POSTGRES = recipeNamed("postgres");

interface Options extends Partial<RecipeRequest> {
  /** Without `PATH`, the command finds no Git. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Gets both streams, also if the command fails. */
  readonly output?: CapturedStream;
}

/** @returns what the command has printed */
export function add(folder: ProjectFolder, options: Options = {}): Promise<string> {
  return run(addRecipe, folder, options);
}

/** @returns what the command has printed */
export function update(folder: ProjectFolder, options: Options = {}): Promise<string> {
  return run(updateRecipe, folder, options);
}

/** As `skep add postgres` of release 0.4.0 left it. */
export function projectOfFirstRelease(): ProjectFolder {
  const folder = new ProjectFolder({ "compose.yaml": "include:\n  - postgres/compose.yaml\n" });
  for (const [name, text] of Object.entries(firstRecord(POSTGRES, RECIPES_FOLDER).files))
    folder.write(`postgres/${name}`, text);
  return folder;
}

/** The texts of the files below a folder of the project, by their paths in it. */
export function filesOf({ path }: ProjectFolder, below = "postgres"): Record<string, string> {
  const root = join(path, below);
  const names = readdirSync(root, { recursive: true, encoding: "utf8" });
  const files = names.filter((name) => statSync(join(root, name)).isFile());
  return Object.fromEntries(files.map((name) => [name, readFileSync(join(root, name), "utf8")]));
}

export function readText(path: string): string {
  if (!existsSync(path)) throw new BadValueError(`${path} is missing`);
  return decodeText(readFileSync(path), path);
}

async function run(
  command: typeof addRecipe,
  { path }: ProjectFolder,
  { env = { PATH: path }, output = new CapturedStream(), ...request }: Options,
): Promise<string> {
  const { signal: interrupted } = new AbortController();
  await command(
    { env, interrupted, readText, stderr: output, stdout: output },
    { recipe: POSTGRES, recipes: RECIPES_FOLDER, choice: { folder: path, env: {} }, ...request },
  );
  return output.text.replaceAll(`${path}/`, "");
}
