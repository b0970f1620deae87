/** Copies a recipe into a project, and includes it. It checks before it writes, and replaces no file of a recipe. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";

import { encodingOf } from "../../shared/text-file.js";
import { type CommandContext, printLine } from "../context.js";
import { BadValueError, UsageError } from "../errors.js";
import type { FileChoice } from "../stack/find-files.js";
import { shownPath, STDIN } from "../stack/project-files.js";
import { withInclude } from "./add-include.js";
import { surveyProject } from "./project-survey.js";
import { RECIPES } from "./recipes.js";

interface Request {
  readonly name: string;
  readonly choice: FileChoice;
  /** The folder that has a folder for each recipe. */
  readonly recipes: string;
}

type Surroundings = Pick<CommandContext, "readText" | "stdout">;

/** @throws UsageError, ComposeFileError, BadValueError */
export function addRecipe(context: Surroundings, { choice, name, recipes }: Request): void {
  const recipe = RECIPES.get(name);
  if (recipe === undefined)
    throw new UsageError(`there is no recipe "${name}": choose ${[...RECIPES.keys()].join(", ")}`);
  if (choice.files?.includes(STDIN) === true)
    throw new UsageError("the standard input cannot be changed: name a Compose file");
  const entry = `${name}/compose.yaml`;
  const { file, folder, isIncluded, taken } = surveyProject(context, choice, entry, recipes);
  if (taken.length > 0)
    throw new UsageError(
      `the project already has ${taken.join(" and ")}, which would be merged with that of the recipe: remove or rename it. ${recipe.ifTaken}`,
    );
  try {
    const changes = missingFiles(join(recipes, name), join(folder, name));
    if (!isIncluded) changes.set(file, including(file, entry));
    for (const [path, content] of changes) {
      const verb = existsSync(path) ? "Changed" : "Created";
      writeWhole(path, content);
      printLine(context.stdout, `${verb} ${shownPath(resolve(path))}`);
    }
    if (changes.size === 0) printLine(context.stdout, `The project already has ${name}.`);
  } catch (cause) {
    if (!(cause instanceof Error && "syscall" in cause)) throw cause;
    throw new BadValueError(`cannot add ${name}: ${cause.message}`, { cause });
  }
  printLine(context.stdout, `\n${recipe.usage}`);
}

/** @throws UsageError if a file exists with another content */
function missingFiles(source: string, target: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (const name of readdirSync(source, { recursive: true, encoding: "utf8" }).sort()) {
    if (!statSync(join(source, name)).isFile()) continue;
    const [path, content] = [join(target, name), readFileSync(join(source, name))];
    if (!existsSync(path)) files.set(path, content);
    else if (!readFileSync(path).equals(content))
      throw new UsageError(
        `${shownPath(path)} exists and differs from the recipe: move it away, or run the command in an empty directory and compare`,
      );
  }
  return files;
}

/** The new content of the Compose file, in its own encoding. */
function including(file: string, entry: string): Buffer {
  if (!existsSync(file)) return Buffer.from(`include:\n  - ${entry}\n`);
  const bytes = readFileSync(file);
  const encoding = encodingOf(bytes, file);
  const text = withInclude(new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes), entry);
  if (text === undefined)
    throw new UsageError(`add ${entry} to \`include\` in ${file} by hand, and repeat the command`);
  const encoded = Buffer.from(text, encoding === "utf-8" ? "utf8" : "utf16le");
  return encoding === "utf-16be" ? encoded.swap16() : encoded;
}

/** A full disk must not cut the user's file short. */
function writeWhole(path: string, content: Buffer): void {
  const former = statSync(path, { throwIfNoEntry: false });
  const target = former === undefined ? path : realpathSync(path);
  const temporary = `${target}.${process.pid}`;
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(temporary, content, { mode: former?.mode, flag: "wx" });
  renameSync(temporary, target);
}
