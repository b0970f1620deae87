/**
 * Reads a stack's Compose files: replaces variables, resolves `extends`, merges the files, and adds
 * those that `include` names.
 */
import { basename, dirname, isAbsolute, resolve } from "node:path";

import type { Environment } from "../daemon/endpoint.js";
import { BadValueError } from "../errors.js";
import { resolveExtends } from "./core/extends.js";
import { addIncluded } from "./core/included.js";
import { interpolateTree, type Variables } from "./core/interpolate.js";
import { hasFormatV3, mergeFiles } from "./core/merge-files.js";
import { ComposeFileError, Problems } from "./core/problems.js";
import type { Dialect, MergeRules, Reading } from "./core/shape.js";
import {
  entryOf,
  map,
  type MapNode,
  textOf,
  withEntries,
  type YamlNode,
} from "./core/yaml-tree.js";
import { withEnvironments } from "./environments.js";
import { parseYaml } from "./parse-yaml.js";
import { ProjectFiles, shownPath } from "./project-files.js";
import { withBuildContexts } from "./schema/build.js";
import { composeFile, include } from "./schema/compose-file.js";
import { service } from "./schema/service.js";

const STDIN = "-";
export const PROJECT_NAME = "COMPOSE_PROJECT_NAME";

export interface FileSource {
  /** The paths as given by the user; `-` is the standard input. */
  readonly files: readonly string[];
  /** Undefined takes the name of the project. */
  readonly stackName: string | undefined;
  readonly dialect: Dialect;
  readonly env: Environment;
  readonly interpolation: "replace-variables" | "keep-variables";
  /** @throws BadValueError if the file cannot be read */
  readText(path: string): string;
}

export interface LoadedFiles {
  /** Empty if the stack has none. */
  readonly name: string;
  readonly folder: string;
  /** The merged files, in canonical form. */
  readonly root: MapNode;
  /** Those of the environment, and of the `.env` file for what it does not set. */
  readonly variables: Variables;
  /** The active profiles. */
  readonly profiles: readonly string[];
  readonly problems: Problems;
}

/**
 * @param profiles in addition to those in `COMPOSE_PROFILES`
 * @throws ComposeFileError, BadValueError
 */
export function loadFiles(source: FileSource, profiles: readonly string[]): LoadedFiles {
  const [first = STDIN] = source.files;
  const folder = first === STDIN ? resolve() : dirname(resolve(first));
  const problems = new Problems();
  const files = new ProjectFiles((path) => source.readText(path), problems);
  const variables = files.variables(folder, [], environmentOf(source));
  const active = [...profiles, ...(variables.get("COMPOSE_PROFILES") ?? "").split(",")];
  const { dialect, interpolation } = source;
  const defaultName = dialect === "compose" ? nameOfFolder(folder) : undefined;
  const loader = new FileLoader({
    files,
    problems,
    dialect,
    interpolation,
    defaultName,
    profiles: active,
  });
  const root = loader.load({ paths: source.files, folder, variables, includedBy: [] });
  const chosen =
    dialect === "compose" ? variables.get(PROJECT_NAME) || undefined : source.stackName;
  const name = chosen ?? textOf(entryOf(root, "name")) ?? defaultName ?? "";
  return { name, folder, root, variables, profiles: active, problems };
}

/** Compose derives the same name, so both tools agree on the names of volumes. */
export function nameOfFolder(folder: string): string {
  return basename(folder)
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, "")
    .replace(/^[_-]+/, "");
}

export function environmentOf({
  env,
  stackName,
}: Pick<FileSource, "env" | "stackName">): Variables {
  const variables = new Map<string, string>();
  for (const [name, value] of Object.entries(env)) {
    if (value !== undefined) variables.set(name, value);
  }
  if (stackName !== undefined) variables.set(PROJECT_NAME, stackName);
  return variables;
}

/** Files that are merged, and what they are read with. */
interface FileSet {
  readonly paths: readonly string[];
  /** Relative paths start here. */
  readonly folder: string;
  readonly variables: Variables;
  readonly includedBy: readonly string[];
}

interface LoaderOptions {
  readonly files: ProjectFiles;
  readonly problems: Problems;
  readonly dialect: Dialect;
  readonly interpolation: FileSource["interpolation"];
  /** The project's name until a file sets `name`. */
  readonly defaultName: string | undefined;
  readonly profiles: readonly string[];
}

class FileLoader {
  readonly #files: ProjectFiles;
  readonly #problems: Problems;
  readonly #keepsVariables: boolean;
  readonly #profiles: readonly string[];
  readonly #dialect: Dialect;
  readonly #rules: MergeRules;
  #name: string | undefined;

  constructor({ files, problems, dialect, interpolation, defaultName, profiles }: LoaderOptions) {
    this.#dialect = dialect;
    this.#rules = dialect === "compose" ? "compose" : "specification";
    this.#name = defaultName;
    this.#files = files;
    this.#problems = problems;
    this.#keepsVariables = interpolation === "keep-variables";
    this.#profiles = profiles;
  }

  /** @throws ComposeFileError, BadValueError */
  load(set: FileSet): MapNode {
    const documents = set.paths.flatMap((path) => this.#documents(path, set));
    // Only correct files can be merged.
    this.#problems.throwErrors();
    const [first, ...later] = documents;
    if (first === undefined) throw new ComposeFileError(`${set.paths.join(", ")} is empty`);
    const problems = this.#problems;
    const isFormatV3 = this.#dialect === "stack" && documents.every(hasFormatV3);
    const sources = {
      files: this.#files,
      profiles: this.#profiles,
      variables: set.variables,
      problems,
      isFormatV3,
    };
    const merged = mergeFiles([first, ...later], {
      composeFile,
      problems,
      isFormatV3,
      rules: this.#rules,
      withEnvironments: (file) => (this.#keepsVariables ? file : withEnvironments(file, sources)),
    });
    const complete = this.#dialect === "compose" ? withBuildContexts(merged, set.folder) : merged;
    return this.#withIncluded(complete, set);
  }

  #documents(path: string, set: FileSet): MapNode[] {
    const label = path === STDIN ? "standard input" : path;
    return parseYaml(this.#files.text(path), label).flatMap((document) => {
      const name = textOf(entryOf(document, "name")) ?? this.#name;
      if (this.#dialect === "compose" && set.includedBy.length === 0) this.#name = name;
      const variables =
        name === undefined ? set.variables : new Map([[PROJECT_NAME, name], ...set.variables]);
      const read = this.#canonical(document, set.folder, variables);
      if (read.kind !== "map") return [];
      const extended = new Map<string, MapNode | undefined>();
      return resolveExtends(read, {
        service,
        rules: this.#rules,
        problems: this.#problems,
        readFile: (file, extending) => {
          if (!extended.has(file))
            extended.set(file, this.#extendedFile(file, extending, variables));
          return extended.get(file);
        },
      });
    });
  }

  #canonical(document: YamlNode, folder: string, variables: Variables): YamlNode {
    const reading: Reading = {
      path: "",
      key: "",
      problems: this.#problems,
      dialect: this.#dialect,
      keepsVariables: this.#keepsVariables,
      resolvePath: (path) => {
        const expanded = path.replace(/^~(?=\/|$)/, variables.get("HOME") ?? "~");
        return isAbsolute(expanded) ? expanded : resolve(folder, expanded);
      },
    };
    const interpolated = this.#keepsVariables
      ? document
      : interpolateFile(document, variables, this.#problems);
    return composeFile.read(interpolated, reading);
  }

  /** Relative paths in the other file start at its own folder. */
  #extendedFile(path: string, extending: YamlNode, variables: Variables): MapNode | undefined {
    try {
      const [document] = parseYaml(this.#files.text(path), shownPath(path));
      const read = document && this.#canonical(document, dirname(path), variables);
      return read?.kind === "map" ? read : undefined;
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      this.#problems.error(extending.at, `extends: ${error.message}`);
      return undefined;
    }
  }

  /** An included file is a project of its own, with its folder and its `.env` file. */
  #withIncluded(merged: MapNode, set: FileSet): MapNode {
    const node = entryOf(merged, "include");
    let result = withEntries(merged, { include: undefined });
    for (const item of node?.kind === "list" ? node.items : []) {
      const { path: paths = [], project_directory, env_file = [] } = include.valueOf(item);
      const [first = ""] = paths;
      if (set.includedBy.includes(first)) {
        this.#problems.error(item.at, `include leads back to ${shownPath(first)}`);
        continue;
      }
      const folder = project_directory ?? dirname(first);
      const variables = this.#files.variables(folder, env_file, set.variables);
      const included = this.load({
        paths,
        folder,
        variables,
        includedBy: [...set.includedBy, first],
      });
      result = addIncluded(result, included, this.#problems);
    }
    this.#problems.throwErrors();
    return result;
  }
}

/** Extensions (`x-…`) are for other tools, and for anchors, which are expanded already. */
function interpolateFile(document: YamlNode, variables: Variables, problems: Problems): YamlNode {
  if (document.kind !== "map") return document;
  const entries = [...document.entries].map(([key, value]) =>
    key.startsWith("x-")
      ? ([key, value] as const)
      : ([key, interpolateTree(value, variables, problems)] as const),
  );
  return map(entries, document);
}
