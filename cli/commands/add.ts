/** `skep add`: gives the project a replicated database, or converts its copy of the recipe. */
import { defineCommand, ONE_ARGUMENT } from "../command.js";
import { UsageError } from "../errors.js";
import { words } from "../flags/completion-sources.js";
import { text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { chosenFiles, FILE_FLAGS } from "../stacks/file-flags.js";

const { profile: _profile, ...FLAGS } = FILE_FLAGS;

export const addCommand = defineCommand({
  name: "add",
  summary: "Add a PostgreSQL that survives the loss of a host to the project",
  synopsis: "[OPTIONS] postgres",
  arguments: ONE_ARGUMENT,
  completion: words("postgres"),
  flags: {
    ...FLAGS,
    service: text("Service to replace or to add (default: the project's own PostgreSQL, or db)"),
    update: toggle(
      "Replace the project's copy of the recipe with a few lines, and keep its settings",
    ),
  },
  async run(context, { flags, args: [name = ""] }) {
    if (name !== "postgres") throw new UsageError(`there is no recipe "${name}": choose postgres`);
    const choice = chosenFiles(flags, context.env);
    if (flags.update === true) {
      if (flags.service !== undefined)
        throw new UsageError("--update keeps the name of the service, so it takes no --service");
      const { convertCopies } = await import("../recipes/convert-copy.js");
      convertCopies(context, choice);
    } else {
      const { addRecipe } = await import("../recipes/add-recipe.js");
      addRecipe(context, choice, flags.service);
    }
  },
});
