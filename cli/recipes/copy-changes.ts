/** Says in the terms of `x-postgres` what a user has changed in a copy of the recipe. */
import { isDeepStrictEqual } from "node:util";

import { parse, YAMLError } from "yaml";

/** The keys of `x-postgres`, or undefined if they cannot express the change. */
type Options = Readonly<Record<string, unknown>> | undefined;

const ASSIGNMENT = /^([\w.]+)\s*=?\s*(?:'((?:[^'\\]|'')*)'|([^\s#']+))\s*(?:#.*)?$/;
const ARGUMENT = /^ARG (PATCHED|LOCALES)="?([^"]*)"?$/;
/** The guide of 0.5.0 adds extensions with this line. */
const INSTALL =
  /^RUN apt-get update && apt-get install (?:--yes|-y)(?: --no-install-recommends)?((?: \w[\w.+=:~-]*)+)(?: && rm -rf \/var\/lib\/apt\/lists\/\*)?$/;

const LAST_LINE_OF_SETUP = "\\connect :database\n";
const FIRST_LINE_OF_WHOLE_SETUP = "\\connect postgres\n";

export function optionsOf(name: string, base: string, yours: string): Options {
  if (yours === base) return {};
  switch (name) {
    case "postgresql.conf":
      return settingsOf(base, yours);
    case "Dockerfile":
      return buildOptionsOf(base, yours);
    case "patroni.yaml":
      return patroniOf(base, yours);
    case "compose.yaml":
      return isDeepStrictEqual(yamlOf(base), yamlOf(yours)) ? {} : undefined;
    case "setup.sql":
    case ".gitattributes":
    case ".gitignore":
      return {};
    default:
      return undefined;
  }
}

/**
 * The recipe runs its own part first, and connects to the database. A script whose first part was edited stays
 * whole, and begins where it used to. The result is the same for a script that is converted already.
 */
export function ownSetup(base: string, yours: string): string {
  if (yours.startsWith(base)) return yours.slice(base.length).trimStart();
  const isWhole =
    yours.includes(LAST_LINE_OF_SETUP) && !yours.startsWith(FIRST_LINE_OF_WHOLE_SETUP);
  return isWhole ? FIRST_LINE_OF_WHOLE_SETUP + yours : yours;
}

function settingsOf(base: string, yours: string): Options {
  const before = parametersOf(base);
  const after = parametersOf(yours);
  if (before === undefined || after === undefined) return undefined;
  if ([...before.keys()].some((name) => !after.has(name))) return undefined;
  const changed = [...after].filter(([name, value]) => before.get(name) !== value);
  return changed.length === 0 ? {} : { settings: Object.fromEntries(changed) };
}

function parametersOf(text: string): Map<string, string> | undefined {
  const parameters = new Map<string, string>();
  for (const line of instructionsOf(text)) {
    const [, name, quoted = "", bare] = ASSIGNMENT.exec(line) ?? [];
    if (name === undefined || name.startsWith("include")) return undefined;
    parameters.set(name.toLowerCase(), bare ?? quoted.replaceAll("''", "'"));
  }
  return parameters;
}

function buildOptionsOf(base: string, yours: string): Options {
  const before = instructionsOf(base);
  const options: Record<string, unknown> = {};
  const packages: string[] = [];
  const others: string[] = [];
  for (const line of instructionsOf(yours)) {
    const [, name, value = ""] = ARGUMENT.exec(line) ?? [];
    const installed = INSTALL.exec(line)?.[1];
    if (installed !== undefined) packages.push(...installed.trim().split(" "));
    else if (name === undefined) others.push(line);
    else if (before.includes(line)) continue;
    else if (name === "PATCHED") options["patched"] = value;
    else options["locales"] = value.split(" ").filter((locale) => locale !== "en_US.UTF-8");
  }
  const expected = before.filter((line) => !ARGUMENT.test(line));
  if (!isDeepStrictEqual(others, expected)) return undefined;
  return { ...options, ...(packages.length > 0 && { packages }) };
}

/** The lines without comments, with continued lines joined. */
function instructionsOf(text: string): string[] {
  return text
    .replaceAll(/^\s*#.*$/gm, "")
    .replaceAll(/\s*\\\n\s*/g, " ")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
}

function patroniOf(base: string, yours: string): Options {
  const after = yamlOf(yours);
  if (!isMapping(after)) return undefined;
  const patroni = mergePatch(yamlOf(base), after);
  return patroni === undefined ? {} : { patroni };
}

/** @returns the patch of RFC 7396 that leads to `after`, or undefined if nothing has changed */
function mergePatch(before: unknown, after: unknown): unknown {
  if (isDeepStrictEqual(before, after)) return undefined;
  if (!isMapping(before) || !isMapping(after)) return after ?? null;
  const patches = Object.keys({ ...before, ...after })
    .map((key) => [key, mergePatch(before[key], after[key])] as const)
    .filter(([, patch]) => patch !== undefined);
  return Object.fromEntries(patches);
}

function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Patroni reads YAML 1.1, in which `off` is false. @returns undefined if the text is invalid */
function yamlOf(text: string): unknown {
  try {
    return parse(text, { version: "1.1", logLevel: "error" });
  } catch (error) {
    if (error instanceof YAMLError) return undefined;
    throw error;
  }
}
