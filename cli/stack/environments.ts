/** The environment of each service: its own variables, those of its `env_file`, and the caller's. */
import { BadValueError } from "../errors.js";
import { type EnvironmentEntries, parseDotenv, parseRawEnvironment } from "./core/dotenv.js";
import type { Variables } from "./core/interpolate.js";
import type { Problems } from "./core/problems.js";
import { isEnabled } from "./core/services.js";
import {
  byKey,
  entryOf,
  map,
  type MapNode,
  scalar,
  withEntries,
  type YamlNode,
} from "./core/yaml-tree.js";
import { type ProjectFiles, shownPath } from "./project-files.js";
import { serviceFields } from "./schema/service.js";

export interface EnvironmentSources {
  readonly files: ProjectFiles;
  readonly variables: Variables;
  readonly problems: Problems;
  /** The files of other services may not exist. */
  readonly profiles: readonly string[];
  /** `docker stack` can deploy the same files. */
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
        isEnabled(service, sources.profiles) ? withEnvironment(service, sources) : service,
      ] as const,
  );
  return withEntries(root, { services: map(entries, services) });
}

function withEnvironment(node: YamlNode, sources: EnvironmentSources): YamlNode {
  const given = entryOf(node, "environment");
  const variables = new Map([
    ...variablesOfFiles(node, sources),
    ...(given?.kind === "map" ? given.entries : []),
  ]);
  if (variables.size === 0) return node;
  const complete = [...variables].map(([name, value]) => {
    const isNameOnly = value.kind === "scalar" && value.value === null;
    const callers = isNameOnly ? sources.variables.get(name) : undefined;
    return [name, callers === undefined ? value : scalar(callers, value)] as const;
  });
  const environment = map(complete.toSorted(byKey), given ?? node);
  return serviceFields.merge(node, map([["environment", environment]], node), "specification");
}

function variablesOfFiles(
  node: YamlNode,
  sources: EnvironmentSources,
): (readonly [string, YamlNode])[] {
  const at = entryOf(node, "env_file")?.at ?? node.at;
  const earlier = new Map<string, string>();
  return (serviceFields.valueOf(node).env_file ?? []).flatMap((file) => {
    const { path = "", required = true, format } = typeof file === "string" ? { path: file } : file;
    try {
      const text = sources.files.sharedText(path);
      const found =
        format === "raw"
          ? parseRawEnvironment(text)
          : parseDotenv(text, { ...sources, earlier, file: shownPath(path) });
      for (const [name, value] of found) if (value !== null) earlier.set(name, value);
      if (sources.isFormatV3)
        for (const name of readDifferently(found, text))
          sources.problems.warn(at, difference(name, path));
      return [...found].map(([name, value]) => [name, scalar(value, { at })] as const);
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      if (required) sources.problems.error(at, `env_file: ${error.message}`);
      return [];
    }
  });
}

/** `docker stack` takes everything after `=` as the value. */
function readDifferently(found: EnvironmentEntries, text: string): string[] {
  const raw = parseRawEnvironment(text);
  return [...found.keys()].filter((name) => raw.get(name) !== found.get(name));
}

/** The text omits the values, which may be passwords. */
function difference(name: string, path: string): string {
  return `${name} in ${shownPath(path)} has another value than with \`docker stack\`, which keeps quotes, comments and $ as they are (\`format: raw\` does the same)`;
}
