/** Writes `x-postgres` into a project: for the project's own PostgreSQL, or for a new service. */
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";

import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { docsCommand } from "../../shared/model/docs-command.js";
import { decodeText, encodingOf } from "../../shared/text-file.js";
import { printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { entryOf, textOf } from "../stacks/core/yaml-tree.js";
import type { FileChoice } from "../stacks/find-files.js";
import { RecipeError } from "../stacks/postgres/expand.js";
import { isServerImage } from "../stacks/postgres/images.js";
import { loadProject } from "../stacks/project.js";
import { shownPath } from "../stacks/project-files.js";
import { POSTGRES_KEY } from "../stacks/schema/postgres.js";
import { withKey } from "./insert-key.js";
import { type RecipeContext, type Survey, surveyProject } from "./project-survey.js";
import { encode, explainFileError, writeWhole } from "./project-text.js";
import { updateCommand, withFiles } from "./recipe-copy.js";

const GUIDE = `${docsCommand("database")} covers settings, backups and failures.`;

/** @param chosen the name of the service @throws UsageError, ComposeFileError, BadValueError */
export function addRecipe(context: RecipeContext, choice: FileChoice, chosen?: string): void {
  const survey = surveyProject(context, choice);
  const [copy] = survey.copies;
  if (copy !== undefined && chosen === undefined)
    throw new UsageError(
      `the project has a copy of the recipe in ${shownPath(copy)}: to replace it with a few lines, run \`${updateCommand(choice)}\``,
    );
  const key = chosen ?? serviceOf(survey);
  if (!/^[a-z0-9][\w.-]*$/i.test(key)) throw new UsageError(`"${key}" is no name of a service`);
  const service = survey.services.get(key);
  if (entryOf(service, POSTGRES_KEY) !== undefined) {
    printLine(context.stdout, `The service ${key} already has ${POSTGRES_KEY}.`);
    return;
  }
  // The first file may be that of the application's makers, which stays as it is.
  const file = survey.paths.at(-1) ?? "";
  try {
    const content = withRecipe(file, key);
    checkProject(context, { choice: { ...choice, files: survey.paths }, key, file, content });
    const verb = existsSync(file) ? "Changed" : "Created";
    writeWhole(file, content);
    printLine(context.stdout, `${verb} ${shownPath(resolve(file))}\n`);
  } catch (error) {
    throw explainFileError("cannot add postgres", error);
  }
  printLine(
    context.stdout,
    service === undefined ? usageOfNew(key, choice) : usageOfOwn(key, choice),
  );
}

function serviceOf({ services }: Survey): string {
  const keys = [...services.keys()];
  const added = keys.find((key) => entryOf(services.get(key), POSTGRES_KEY) !== undefined);
  const servers = keys.filter((key) =>
    isServerImage(textOf(entryOf(services.get(key), "image")) ?? ""),
  );
  if (servers.length > 1)
    throw new UsageError(`${servers.join(" and ")} run PostgreSQL: choose one with --service`);
  const key = servers[0] ?? added;
  if (key === undefined && services.has("db"))
    throw new UsageError(
      "the project already has a service db: name a new service with --service, or name db if it runs PostgreSQL",
    );
  return key ?? "db";
}

/** The new content of the Compose file, in its own encoding. */
function withRecipe(file: string, key: string): Buffer {
  const bytes = existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
  const encoding = encodingOf(bytes, file);
  const path = ["services", key, POSTGRES_KEY];
  const text = withKey(new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes), path);
  if (text === undefined)
    throw new UsageError(`add \`${POSTGRES_KEY}: true\` to services.${key} in ${file} by hand`);
  return encode(text, encoding);
}

interface Edit {
  readonly choice: FileChoice;
  readonly key: string;
  readonly file: string;
  readonly content: Buffer;
}

/** Only what is wrong with the database is refused, because the project may still lack its variables. */
function checkProject(context: RecipeContext, { choice, content, file, key }: Edit): void {
  const readText = (path: string): string =>
    resolve(path) === resolve(file) ? decodeText(content, file) : context.readText(path);
  const reading = { dialect: "compose", interpolation: "replace-variables" } as const;
  try {
    loadProject({ ...choice, ...reading, stackName: undefined, service: key, readText }, []);
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    if (error instanceof RecipeError) throw error;
  }
}

function usageOfNew(key: string, choice: FileChoice): string {
  return `Give each service that uses the database these settings, in the form that its driver expects:

    environment:
      DATABASE_URL: 'postgres://app:{{secret "${key}_password" | urlquery}}@${key}:5432/app?sslmode=disable'
    secrets: [${key}_password] # the password is also in /run/secrets/${key}_password
    depends_on:
      ${key}: { condition: service_healthy }

A service that lists its networks also needs \`default\`. Then run \`${withFiles("deploy", choice)}\` on a cluster with at least three managers.
${GUIDE}`;
}

function usageOfOwn(key: string, choice: FileChoice): string {
  return `The next \`${withFiles("deploy", choice)}\` replaces ${key} with three members, on a cluster with at least three managers. They keep its name, user,
database and password, so the application needs no change. The database is down while its data moves in, and the former
volume stays. \`${withFiles("deploy --plan", choice)}\` shows the steps. ${GUIDE}`;
}
