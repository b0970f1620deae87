/** Turns what a project says about its database into the arguments of the recipe's Dockerfile. */
import { KIB } from "../../../shared/core/bytes.js";
import { ComposeFileError } from "../core/problems.js";
import { POSTGRES_KEY, type PostgresOptions } from "../schema/postgres.js";
import type { OwnService } from "./own-service.js";

/** The arguments are on the command line of `docker build`, which holds 32 KiB on Windows. */
const SETUP_BYTES_MAX = 24 * KIB;

interface Sources {
  readonly options: PostgresOptions;
  readonly patroni: unknown;
  readonly own: OwnService | undefined;
  readonly readText: (path: string) => string;
}

/** An argument with its default is left out. @throws ComposeFileError, BadValueError */
export function buildArguments({
  options,
  own,
  patroni,
  readText,
}: Sources): Record<string, string> {
  const setup = options.setup === undefined ? "" : readText(options.setup);
  if (Buffer.byteLength(setup) > SETUP_BYTES_MAX)
    throw new ComposeFileError(
      `the file can have up to ${SETUP_BYTES_MAX / KIB} KiB: move all but roles and extensions into a migration`,
      POSTGRES_KEY,
      "setup",
    );
  const settings = new Map([...(own?.settings ?? []), ...(options.settings ?? [])]);
  const packages = new Set([...(own?.packages ?? []), ...(options.packages ?? [])]);
  const values = {
    PATCHED: options.patched ?? "",
    LOCALES: (options.locales ?? []).join(" "),
    PACKAGES: [...packages].sort().join(" "),
    SETTINGS: [...settings].map(([name, value]) => settingLine(name, value)).join(""),
    PATRONI: patroni === undefined ? "" : JSON.stringify(patroni),
    SETUP: setup,
    DB_NAME: options.database ?? own?.database ?? "",
    ...(own && {
      DB_USER: own.user,
      // The user of the official image is a superuser, and applications create extensions with it.
      DB_SUPERUSER: "true",
      AUTH_METHOD: own.authMethod,
    }),
  };
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ""));
}

function settingLine(name: string, value: string): string {
  if (!/^[\w.]+$/.test(name) || value.includes("\n"))
    throw new ComposeFileError(
      "a setting has the name of a parameter of PostgreSQL, and a value of one line",
      POSTGRES_KEY,
      "settings",
      name,
    );
  return `${name} = '${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'\n`;
}
