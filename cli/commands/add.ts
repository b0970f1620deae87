/** `skep add`: writes the files of a recipe, such as a replicated database, into the project, or updates them. */
import { fileURLToPath } from "node:url";

import { defineCommand, ONE_ARGUMENT } from "../command.js";
import { words } from "../flags/completion-sources.js";
import { toggle } from "../flags/numbers.js";
import { recipeNamed, RECIPES } from "../recipes/recipes.js";
import { chosenFiles, FILE_FLAGS } from "../stacks/file-flags.js";

/** The code of the bundled `skep` is one level below the bundle's folder. */
const RECIPE_FOLDERS = new URL("../recipes/", import.meta.url);

const { profile: _profile, ...FLAGS } = FILE_FLAGS;

export const addCommand = defineCommand({
  name: "add",
  summary: "Add a PostgreSQL that survives the loss of a host to the project",
  synopsis: "[OPTIONS] postgres",
  arguments: ONE_ARGUMENT,
  completion: words(...RECIPES.map(({ name }) => name)),
  flags: {
    ...FLAGS,
    update: toggle(
      "Merge what is new in the recipe into the project's copy, and keep your changes",
    ),
  },
  async run(context, { flags, args: [name = ""] }) {
    const request = {
      recipe: recipeNamed(name),
      choice: chosenFiles(flags, context.env),
      recipes: fileURLToPath(RECIPE_FOLDERS),
    };
    if (flags.update === true) {
      const { updateRecipe } = await import("../recipes/update-recipe.js");
      await updateRecipe(context, request);
    } else {
      const { addRecipe } = await import("../recipes/add-recipe.js");
      await addRecipe(context, request);
    }
  },
});
