/**
 * Replaces a project's copies of the recipe with `x-postgres`. The Compose file changes first and the record goes
 * last, so an interrupted conversion can be deployed, and is completed by the same command.
 */
import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import { stringify } from "yaml";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { docsCommand } from "../../shared/model/docs-command.js";
import { printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { entryOf } from "../stacks/core/yaml-tree.js";
import type { FileChoice } from "../stacks/find-files.js";
import { POSTGRES_CHANGES } from "../stacks/postgres/changes.js";
import { shownPath } from "../stacks/project-files.js";
import { POSTGRES_KEY } from "../stacks/schema/postgres.js";
import { optionsOf, ownSetup } from "./copy-changes.js";
import { type RecipeContext, surveyProject } from "./project-survey.js";
import { explainFileError, readIfExists, writeWhole } from "./project-text.js";
import { checkMerged, recordOf, withFiles } from "./recipe-copy.js";
import { type RecipeRecord, RECORD_NAME } from "./recipe-record.js";

const HEADER = `# PostgreSQL that survives the loss of any one of three hosts. ${docsCommand("database")} shows its guide.
# Skep 0.5.0 cannot deploy this file, and says that db needs an image.
`;

/** The Dockerfiles of the copies put these folders into the image as a whole. */
const PROGRAM_FOLDERS = ["bin", "programs"];

/** @throws FailedPreconditionError if a change would be lost, UsageError, ComposeFileError, BadValueError */
export function convertCopies(context: RecipeContext, choice: FileChoice): void {
  const { copies, services } = surveyProject(context, choice);
  const print = (line: string): void => printLine(context.stdout, line);
  if (copies.length === 0) {
    if (![...services.values()].some((service) => entryOf(service, POSTGRES_KEY)))
      throw new UsageError("the project has no copy of the recipe: to add one, leave out --update");
    print("The project has no copy to update: `skep deploy` uses the recipe of this Skep.");
    return;
  }
  for (const folder of copies) {
    try {
      const record = recordOf(folder);
      convertCopy(folder, record);
      print(
        `Replaced the copy of the recipe in ${shownPath(folder)} with ${POSTGRES_KEY}. What is new:`,
      );
      for (const { id, summary } of POSTGRES_CHANGES)
        if (!record.changes.includes(id)) print(`  - ${summary}`);
    } catch (error) {
      throw explainFileError(`cannot update ${shownPath(folder)}`, error);
    }
  }
  print(
    `\nReview and commit the files, and run \`${withFiles("deploy", choice)}\`, which replaces one member after the other. Upgrade skep\nwherever the project is deployed, also in CI.`,
  );
}

function convertCopy(folder: string, record: RecipeRecord): void {
  checkMerged(folder, record);
  const composePath = join(folder, "compose.yaml");
  const setupPath = join(folder, "setup.sql");
  const setup = ownSetup(record.files["setup.sql"] ?? "", readIfExists(setupPath) ?? "");
  if (readIfExists(composePath)?.includes(`${POSTGRES_KEY}:`) !== true) {
    const options = {
      ...changedOptions(folder, record),
      ...(setup !== "" && { setup: "setup.sql" }),
    };
    const db = { [POSTGRES_KEY]: Object.keys(options).length === 0 ? true : options };
    // Compose would read a dollar sign as a variable.
    const text = stringify({ services: { db } }).replaceAll("$", () => "$$");
    writeWhole(composePath, Buffer.from(HEADER + text));
  }
  if (setup !== "") writeWhole(setupPath, Buffer.from(setup));

  const kept = ["compose.yaml", ...(setup === "" ? [] : ["setup.sql"])];
  // A copy is recognized by either of the last two.
  const last = ["patroni.yaml", RECORD_NAME];
  for (const [name, text] of Object.entries(record.files)) {
    const path = join(folder, name);
    // The rules for Git keep setup.sql from a rule such as `*.sql`.
    if (name === ".gitignore" && setup !== "" && readIfExists(path) === text)
      writeWhole(path, Buffer.from("!/setup.sql\n"));
    else if (name.startsWith(".git") && readIfExists(path) !== text) continue;
    else if (![...kept, ...last].includes(name)) rmSync(path, { force: true });
  }
  for (const path of PROGRAM_FOLDERS.map((name) => join(folder, name)))
    if (existsSync(path) && readdirSync(path).length === 0) rmdirSync(path);
  for (const name of last) rmSync(join(folder, name), { force: true });
}

/** @throws FailedPreconditionError */
function changedOptions(folder: string, { files }: RecipeRecord): object {
  const options = {};
  const changed: string[] = [];
  for (const [name, base] of Object.entries(files)) {
    // A rule of `.gitignore` may have dropped a file.
    const found = optionsOf(name, base, readIfExists(join(folder, name)) ?? base);
    if (found === undefined) changed.push(name);
    else Object.assign(options, found);
  }
  for (const parent of PROGRAM_FOLDERS) {
    const isUsed = Object.keys(files).some((name) => name.startsWith(`${parent}/`));
    if (!isUsed || !existsSync(join(folder, parent))) continue;
    const names = readdirSync(join(folder, parent)).filter(
      (name) => !/^(\.|__pycache__)/.test(name),
    );
    changed.push(...names.map((name) => `${parent}/${name}`).filter((name) => !(name in files)));
  }
  if (changed.length === 0) return options;
  const paths = changed.map((name) => shownPath(join(folder, name)));
  throw new FailedPreconditionError(
    `${POSTGRES_KEY} cannot express your changes of ${paths.join(", ")}, so nothing has changed. The copy keeps working, but gets no fixes. To convert it, see ${docsCommand("postgres-details converting-a-copy")}`,
  );
}
