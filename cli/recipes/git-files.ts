/** Ensures that a clone of a project gets a recipe's files, and gets them unchanged. */
import { join, posix } from "node:path";

import { printLine } from "../context.js";
import { askProgram } from "../images/programs.js";
import { shownPath } from "../stacks/project-files.js";
import { type RecipeFiles, type RecipeRecord, RECORD_NAME } from "./recipe-record.js";
import type { RecipeContext } from "./recipe-request.js";

const ATTRIBUTES = `# The scripts run on Linux, so a checkout on Windows must keep their line ends.
* text=auto eol=lf
`;

/**
 * Adds `.gitattributes`, and a `.gitignore` that takes precedence over rules of the project such as `*.sql`.
 * It names each file, so that a dump or a password in that directory stays ignored.
 */
export function withGitFiles(files: RecipeFiles): RecipeFiles {
  const paths = [...Object.keys(files), RECORD_NAME, ".gitattributes", ".gitignore"];
  const folders = paths.map((path) => posix.dirname(path)).filter((folder) => folder !== ".");
  const kept = new Set([...paths, ...folders.map((folder) => `${folder}/`)].sort());
  const rules = [...kept].map((path) => `!/${path}\n`).join("");
  return {
    ...files,
    ".gitattributes": ATTRIBUTES,
    ".gitignore": `# A deployment needs these files, whatever else the project ignores.\n${rules}`,
  };
}

/**
 * Warns of the recipe's files that Git ignores. There is no warning without Git, outside a
 * repository, or for files that are tracked.
 */
export async function warnOfIgnoredFiles(
  context: RecipeContext,
  folder: string,
  { files }: RecipeRecord,
): Promise<void> {
  const paths = [...Object.keys(files), RECORD_NAME];
  const answer = await askProgram(context, ["git", "-C", folder, "check-ignore", "--", ...paths]);
  if (answer === undefined) return;
  const ignored = answer.split("\n").map((path) => shownPath(join(folder, path)));
  const subject =
    ignored.length === paths.length ? `all of ${shownPath(folder)}` : ignored.join(", ");
  printLine(
    context.stderr,
    `Warning: Git ignores ${subject}, so a clone of the project would be incomplete. Remove the rule that \`git check-ignore --verbose\` names for such a file.`,
  );
}
