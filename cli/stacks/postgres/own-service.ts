/** Reads what a service that was written for the official image says about its database. */
import { posix } from "node:path";

import { FROM_VARIABLE_LABEL } from "../../../shared/model/recipe.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeFile } from "../schema/compose-file.js";
import { SQL_NAME } from "../schema/postgres.js";
import type { ComposeService } from "../schema/service.js";
import { KEEP_SERVICE, serverImage } from "./images.js";

/** The secret of the project that has the password, or the definition of a new secret. */
export type Password =
  | { readonly source: string }
  | { readonly definition: SecretOfVariable | { readonly file: string } };

interface SecretOfVariable {
  readonly content: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface OwnService {
  readonly user: string;
  readonly database: string;
  /** Undefined if the server asks for none. */
  readonly password: Password | undefined;
  /** `md5` also accepts SCRAM, and lets in the roles whose passwords a release before 14 has stored. */
  readonly authMethod: "md5" | "trust";
  readonly settings: ReadonlyMap<string, string>;
  readonly packages: readonly string[];
}

export interface OwnServiceInput {
  readonly key: string;
  readonly service: ComposeService;
  readonly model: ComposeFile;
  readonly readText: (path: string) => string;
}

const SECRET_PLACEHOLDER = /^\{\{\s*secret\s+"([^"]+)"\s*\}\}$/;

/** The recipe sets these itself, to values that suit every client. */
const REPLACED_SETTINGS = new Set(["listen_addresses", "port"]);
const SHORT_OPTIONS: Readonly<Record<string, string>> = {
  "-B": "shared_buffers",
  "-N": "max_connections",
  "-p": "port",
};

/** The variables still count once the data has moved in, and the image has left the files. */
export function isOwnService({ environment, image }: ComposeService): boolean {
  const names = [...(environment?.keys() ?? [])];
  return image !== undefined || names.some((name) => name.startsWith("POSTGRES_"));
}

/** @throws ComposeFileError with the alternative, BadValueError if a file cannot be read */
export function readOwnService(input: OwnServiceInput): OwnService {
  const { environment, image } = input.service;
  checkKeys(input);
  const { packages = [] } = image === undefined ? {} : serverImage(image);
  const user = nameIn(input, "POSTGRES_USER") ?? "postgres";
  if (user === "replicator")
    throw new ComposeFileError(
      `the members replicate as the user replicator: choose another POSTGRES_USER, or ${KEEP_SERVICE}`,
      "environment",
    );
  const isTrusting = environment?.get("POSTGRES_HOST_AUTH_METHOD") === "trust";
  const password = passwordOf(input);
  if (password === undefined && !isTrusting)
    throw new ComposeFileError("set POSTGRES_PASSWORD, as the image requires", "environment");
  return {
    user,
    database: nameIn(input, "POSTGRES_DB") ?? user,
    password,
    authMethod: isTrusting ? "trust" : "md5",
    settings: settingsOf(input.service),
    packages,
  };
}

function checkKeys({ key, model, service }: OwnServiceInput): void {
  for (const name of ["build", "entrypoint", "network_mode"] as const)
    if (service.image !== undefined && service[name] !== undefined)
      throw new ComposeFileError(
        `x-postgres has its own image and networks: remove this key with !reset, or ${KEEP_SERVICE}`,
        name,
      );
  const written = (service.volumes ?? []).filter(({ read_only }) => read_only !== true);
  for (const { source, target = "" } of written) {
    if (source === undefined || !/^\/(var\/)?(lib|run)\/postgresql/.test(target)) continue;
    for (const [other, { volumes = [] }] of model.services ?? [])
      if (other !== key && volumes.some((volume) => volume.source === source))
        throw new ComposeFileError(
          `${other} shares ${target}, which members on three hosts cannot offer: let it connect to ${key}:5432 without that mount, or ${KEEP_SERVICE}`,
          "volumes",
        );
  }
}

function nameIn(input: OwnServiceInput, variable: string): string | undefined {
  const name = input.service.environment?.get(variable) || textOfFile(input, `${variable}_FILE`);
  if (name === undefined || SQL_NAME.test(name)) return name;
  throw new ComposeFileError(
    `x-postgres needs a ${variable} of up to 50 letters, digits and _ . @ -: choose another, or ${KEEP_SERVICE}`,
    "environment",
  );
}

function textOfFile(input: OwnServiceInput, variable: string): string | undefined {
  const found = fileIn(input, variable);
  if (found === undefined) return undefined;
  const { content, file }: { content?: string; file?: string } =
    "source" in found ? (input.model.secrets?.get(found.source) ?? {}) : found.definition;
  const text = file === undefined ? content : input.readText(file);
  if (text !== undefined) return text.trim();
  throw new ComposeFileError(
    `Skep cannot read the secret that ${variable} names: set ${variable.replace(/_FILE$/, "")} instead`,
    "environment",
  );
}

function passwordOf(input: OwnServiceInput): Password | undefined {
  const content = input.service.environment?.get("POSTGRES_PASSWORD");
  if (!content) return fileIn(input, "POSTGRES_PASSWORD_FILE");
  const target = SECRET_PLACEHOLDER.exec(content)?.[1];
  const definition = { content, labels: { [FROM_VARIABLE_LABEL]: "true" } };
  return (target && secretAt(input.service, target)) || { definition };
}

/** Finds what is mounted at the path that the variable has. */
function fileIn({ service }: OwnServiceInput, variable: string): Password | undefined {
  const path = service.environment?.get(variable);
  if (!path) return undefined;
  const secret = secretAt(service, path);
  if (secret !== undefined) return secret;
  const mount = service.volumes?.find(({ isRelative, target }) => isRelative && target === path);
  if (mount?.source !== undefined) return { definition: { file: mount.source } };
  throw new ComposeFileError(
    `${variable} names ${path}, which is neither a secret of the service nor a file of the project: make it a secret`,
    "environment",
  );
}

function secretAt({ secrets = [] }: ComposeService, path: string): Password | undefined {
  const pathOf = (target: string): string => posix.resolve("/run/secrets", target);
  const found = secrets.find(({ source = "", target = source }) => pathOf(target) === pathOf(path));
  return found?.source === undefined ? undefined : { source: found.source };
}

function settingsOf({ command, environment }: ComposeService): Map<string, string> {
  const settings = new Map<string, string>();
  const zone = environment?.get("TZ");
  if (zone) settings.set("timezone", zone);
  const port = environment?.get("PGPORT");
  if (port) settings.set("port", port);
  const words = [...(command ?? [])];
  if (words[0] === "postgres") words.shift();
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, name, value = ""] = /^([\w.-]+)=(.*)$/s.exec(assignmentIn(word, words)) ?? [];
    if (name === undefined || /^(config|hba|ident)[_-]file$|^ssl[_-].*file$/.test(name))
      throw new ComposeFileError(
        `the members cannot start with ${name ?? word}: write the settings under x-postgres.settings and remove the command with !reset, or ${KEEP_SERVICE}`,
        "command",
      );
    settings.set(name.replaceAll("-", "_").toLowerCase(), value);
  }
  if ((settings.get("port") ?? "5432") !== "5432")
    throw new ComposeFileError(
      `the members listen on port 5432: use that port, or ${KEEP_SERVICE}`,
    );
  return new Map([...settings].filter(([name]) => !REPLACED_SETTINGS.has(name)));
}

/** Gives an option of `postgres` the form `NAME=VALUE`. It takes the option's value from `following`. */
function assignmentIn(word: string, following: string[]): string {
  if (word.startsWith("--")) return word.slice(2);
  const option = word.slice(0, 2);
  const name = SHORT_OPTIONS[option];
  if (option !== "-c" && name === undefined) return "";
  const value = word.slice(2).trim() || (following.shift() ?? "");
  return name === undefined ? value : `${name}=${value}`;
}
