/** `skep add`: writes the files of a recipe, such as a replicated database, into the project. */
import { fileURLToPath } from "node:url";

import { defineCommand, ONE_ARGUMENT } from "../command.js";
import { words } from "../flags/completion-sources.js";
import { RECIPES } from "../recipes/recipes.js";
import { chosenFiles, FILE_FLAGS } from "../stack/file-flags.js";

/** The code of the bundled `skep` is one level below the bundle's folder. */
const RECIPE_FOLDERS = new URL("../recipes/", import.meta.url);

const { profile: _profile, ...FLAGS } = FILE_FLAGS;

export const addCommand = defineCommand({
  name: "add",
  summary: "Add a PostgreSQL that survives the loss of a host to the project",
  synopsis: "[OPTIONS] postgres",
  arguments: ONE_ARGUMENT,
  completion: words(...RECIPES.keys()),
  flags: FLAGS,
  async run(context, { flags, args: [name = ""] }) {
    const { addRecipe } = await import("../recipes/add-recipe.js");
    const choice = chosenFiles(flags, context.env);
    addRecipe(context, { name, choice, recipes: fileURLToPath(RECIPE_FOLDERS) });
  },
});
