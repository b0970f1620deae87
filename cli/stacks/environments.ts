/**
 * Builds the environment of each service from its `environment`, its `env_file` and the caller's
 * variables.
 */
import { BadValueError } from "../errors.js";
import { parseEnvFile } from "./core/env-file.js";
import type { Variables } from "./core/interpolate.js";
import { ComposeFileError, Problems } from "./core/problems.js";
import { isEnabled } from "./core/services.js";
import {
  byKey,
  entryOf,
  map,
  type MapNode,
  scalar,
  textOf,
  withEntries,
  type YamlNode,
} from "./core/yaml-tree.js";
import { isMissing, type ProjectFiles, shownPath } from "./project-files.js";
import { serviceFields } from "./schema/service.js";

const INCLUDED_DIFFERENCE =
  "may not use the .env of an included project here: write ${NAME} in `environment`";
const USES_ENVIRONMENT =
  "uses a variable of the service's `environment` in an env_file, unlike in Skep 0.3.0";

export interface EnvironmentSources {
  readonly files: ProjectFiles;
  readonly variables: Variables;
  /** The variables of the included projects, by the names of their services. */
  readonly includedVariables: ReadonlyMap<string, Variables>;
  readonly problems: Problems;
  /**
   * The active profiles. The env files of inactive services are not read, as they may not exist.
   */
  readonly profiles: readonly string[];
  /** If true, `docker stack` can deploy the same files, so differences from it get a warning. */
  readonly isFormatV3: boolean;
}

/** Adds the variables of `env_file` to `environment`, and the caller's values. */
export function withEnvironments(root: MapNode, sources: EnvironmentSources): MapNode {
  const services = entryOf(root, "services");
  if (services?.kind !== "map") return root;
  const entries = [...services.entries].map(
    ([name, service]) =>
      [
        name,
        isEnabled(service, sources.profiles) ? withEnvironment(service, name, sources) : service,
      ] as const,
  );
  return withEntries(root, { services: map(entries, services) });
}

function withEnvironment(node: YamlNode, service: string, sources: EnvironmentSources): YamlNode {
  const included = sources.includedVariables.get(service);
  const variables = environmentOf(node, included ?? sources.variables, sources);
  if (variables.size === 0) return node;
  const inCompose = included
    ? unlessRequired(() => environmentOf(node, sources.variables, silent(sources)))
    : variables;
  const entries = [...variables].map(([name, value]) => {
    const isSame = textOf(inCompose.get(name)) === textOf(value);
    return [name, isSame ? value : { ...value, difference: INCLUDED_DIFFERENCE }] as const;
  });
  const environment = map(entries.toSorted(byKey), entryOf(node, "environment") ?? node);
  return serviceFields.merge(node, map([["environment", environment]], node), "specification");
}

function silent(sources: EnvironmentSources): EnvironmentSources {
  return { ...sources, problems: new Problems() };
}

/**
 * Returns the result of `read`, or nothing if it fails. `read` uses only some of the variables, so
 * an env file may require one that it lacks.
 */
function unlessRequired(read: () => MapNode["entries"]): MapNode["entries"] {
  try {
    return read();
  } catch (error) {
    if (error instanceof ComposeFileError) return new Map();
    throw error;
  }
}

function environmentOf(
  node: YamlNode,
  callers: Variables,
  sources: EnvironmentSources,
): MapNode["entries"] {
  const given = entryOf(node, "environment");
  const own = new Map<string, YamlNode>();
  const known = new Map(callers);
  for (const [name, written] of given?.kind === "map" ? given.entries : []) {
    const value = textOf(written) ?? callers.get(name);
    own.set(name, scalar(value ?? null, written));
    if (value !== undefined && !known.has(name)) known.set(name, value);
  }
  const fromFiles = variablesOfFiles(node, known, sources).filter(([name]) => !own.has(name));
  const withoutOwn = unlessRequired(
    () => new Map(variablesOfFiles(node, callers, silent(sources))),
  );
  for (const [name, value] of fromFiles)
    if (withoutOwn.has(name) && textOf(withoutOwn.get(name)) !== textOf(value))
      sources.problems.warn(value.at, `the value of ${name} ${USES_ENVIRONMENT}`);
  return new Map([...fromFiles, ...own]);
}

function variablesOfFiles(
  node: YamlNode,
  variables: Variables,
  { files, problems, isFormatV3 }: EnvironmentSources,
): (readonly [string, YamlNode])[] {
  const at = entryOf(node, "env_file")?.at ?? node.at;
  const earlier = new Map<string, string>();
  for (const file of serviceFields.valueOf(node).env_file ?? []) {
    const { path = "", required = true, format } = typeof file === "string" ? { path: file } : file;
    try {
      const text = files.sharedText(path);
      const source = { file: shownPath(path), variables, earlier, problems };
      const found = parseEnvFile(text, { ...source, format: format ?? "compose" });
      for (const [name, value] of found) earlier.set(name, value);
      if (isFormatV3)
        for (const name of readDifferently(found, text)) problems.warn(at, difference(name, path));
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      if (required || !isMissing(error)) problems.error(at, `env_file: ${error.message}`);
    }
  }
  return [...earlier].map(([name, value]) => [name, scalar(value, { at })]);
}

/**
 * Names the variables that `docker stack` reads differently, because it takes each line literally.
 */
function readDifferently(found: Variables, text: string): string[] {
  const lines = new Set(text.split("\n").map((line) => line.trimStart()));
  return [...found]
    .filter(([name, value]) => !lines.has(name) && !lines.has(`${name}=${value}`))
    .map(([name]) => name);
}

/** The text omits the values, which may be passwords. */
function difference(name: string, path: string): string {
  return `${name} in ${shownPath(path)} has another value than with \`docker stack\`, which keeps quotes, comments and $ as they are (\`format: raw\` does the same)`;
}
