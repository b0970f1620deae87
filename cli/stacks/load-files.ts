/**
 * Reads a stack's Compose files in the order of Compose. In each file it replaces variables, adds
 * what `include` names, and resolves `extends`; then it merges the files.
 */
import { dirname, isAbsolute, resolve } from "node:path";

import { BadValueError } from "../errors.js";
import { warnOfTaggedObjects } from "./core/differences.js";
import { resolveExtends } from "./core/extends.js";
import { interpolateFile, type Variables } from "./core/interpolate.js";
import { hasFormatV3, mergeFiles, withoutEmptied } from "./core/merge-files.js";
import { type Layer, withoutReplaced, withoutTags } from "./core/merge-tags.js";
import { warnOfMerge } from "./core/merge-warnings.js";
import { ComposeFileError, type Problems } from "./core/problems.js";
import type { Dialect, MergeRules, Reading } from "./core/shape.js";
import { entryOf, map, type MapNode, withEntries, type YamlNode } from "./core/yaml-tree.js";
import { withEnvironments } from "./environments.js";
import { withRecipes } from "./postgres/expand.js";
import { type ProjectFiles, shownPath } from "./project-files.js";
import { PROJECT_NAME } from "./project-name.js";
import { withBuildContexts } from "./schema/build.js";
import { composeFile, include, TOP_LEVEL_KEYS } from "./schema/compose-file.js";
import { service } from "./schema/service.js";

const INCLUDED_SECTIONS = new Set(["services", "networks", "volumes", "secrets", "configs"]);

/**
 * The files that are merged into one project, with the folder and the variables for reading them.
 */
interface FileSet {
  readonly paths: readonly string[];
  readonly documents: readonly YamlNode[];
  /** Relative paths start here. */
  readonly folder: string;
  readonly variables: Variables;
  readonly includedBy: readonly string[];
}

interface LoaderOptions {
  readonly files: ProjectFiles;
  readonly problems: Problems;
  readonly dialect: Dialect;
  readonly keepsVariables: boolean;
  readonly activeProfiles: (root: MapNode) => readonly string[];
}

export class FileLoader {
  readonly #options: LoaderOptions;
  readonly #rules: MergeRules;
  readonly #includedVariables = new Map<string, Variables>();
  readonly #written: YamlNode[] = [];

  constructor(options: LoaderOptions) {
    this.#options = options;
    this.#rules = options.dialect === "compose" ? "compose" : "specification";
  }

  /**
   * @returns the merged files, in canonical form
   * @throws ComposeFileError, BadValueError
   */
  load(set: FileSet): MapNode {
    const { files, problems, dialect, keepsVariables, activeProfiles } = this.#options;
    const layers: Layer[] = [];
    for (const written of set.documents) layers.push(this.#layer(written, set, layers));
    this.#written.push(...set.documents);
    // Only correct files can be merged.
    problems.throwErrors();
    const [first, ...later] = layers;
    if (first === undefined) throw new ComposeFileError(`${set.paths.join(", ")} is empty`);
    const isFormatV3 = dialect === "stack" && layers.every(hasFormatV3);
    const includedVariables = this.#includedVariables;
    const sources = { files, variables: set.variables, includedVariables, problems, isFormatV3 };
    // The including project can still change the `env_file` of an included service.
    const defersEnvironments = keepsVariables || (set.includedBy.length > 0 && !isFormatV3);
    const merged = mergeFiles([first, ...later], {
      composeFile,
      problems,
      isFormatV3,
      rules: this.#rules,
      withEnvironments: (file) =>
        defersEnvironments
          ? file
          : withEnvironments(file, { ...sources, profiles: activeProfiles(file) }),
    });
    if (dialect !== "compose") return merged;
    // The including project can still change what the recipe takes from a service.
    const isComplete = set.includedBy.length === 0 && !keepsVariables;
    return withBuildContexts(isComplete ? this.#withRecipes(merged, set) : merged, set.folder);
  }

  #withRecipes(merged: MapNode, { folder, variables }: FileSet): MapNode {
    return withRecipes(merged, {
      stack: variables.get(PROJECT_NAME) ?? "",
      written: this.#written,
      profiles: this.#options.activeProfiles(merged),
      reading: this.#reading(folder, variables),
      variablesOf: (name) => this.#includedVariables.get(name) ?? variables,
      readText: (path) => this.#options.files.sharedText(path),
    });
  }

  #layer(written: YamlNode, set: FileSet, earlier: readonly Layer[]): Layer {
    const filled = earlier.reduce((node, { file }) => withoutEmptied(node, file), written);
    const own = this.#canonical(filled, set.folder, set.variables);
    const extended = new Map<string, Layer | undefined>();
    const file = resolveExtends(
      { file: this.#withIncluded({ file: own, written }, set), written },
      {
        service,
        rules: this.#rules,
        problems: this.#options.problems,
        readFile: (path, extending) => {
          if (!extended.has(path))
            extended.set(path, this.#extendedFile(path, extending, set.variables));
          return extended.get(path);
        },
      },
    );
    return { file, written };
  }

  #reading(folder: string, variables: Variables): Reading {
    const { problems, dialect, keepsVariables } = this.#options;
    return {
      path: "",
      problems,
      dialect,
      keepsVariables,
      resolvePath: (path) => {
        const expanded = path.replace(/^~(?=\/|$)/, variables.get("HOME") ?? "~");
        return isAbsolute(expanded) ? expanded : resolve(folder, expanded);
      },
    };
  }

  #canonical(written: YamlNode, folder: string, variables: Variables): MapNode {
    const { problems, keepsVariables } = this.#options;
    const document = withoutTags(written);
    const interpolated = keepsVariables
      ? document
      : interpolateFile(document, TOP_LEVEL_KEYS, variables, problems);
    const read = composeFile.read(interpolated, this.#reading(folder, variables));
    return read.kind === "map" ? read : map([], read);
  }

  /** Relative paths in the other file start at its own folder. */
  #extendedFile(path: string, extending: YamlNode, variables: Variables): Layer | undefined {
    try {
      const [written = map([], { at: { file: shownPath(path), line: 1 } })] =
        this.#options.files.documents(path, shownPath(path));
      return { file: this.#canonical(written, dirname(path), variables), written };
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      this.#options.problems.error(extending.at, `extends: ${error.message}`);
      return undefined;
    }
  }

  /**
   * A file takes precedence over the files that it includes, and an earlier include over a later.
   */
  #withIncluded({ file, written }: Layer, set: FileSet): MapNode {
    const node = entryOf(file, "include");
    const tagged = entryOf(written, "include");
    if (tagged?.tag !== undefined)
      this.#options.problems.warn(
        tagged.at,
        `!${tagged.tag} on include has no effect: what earlier files include stays, so use !reset on its services`,
      );
    let result = withEntries(file, { include: undefined });
    for (const item of node?.kind === "list" ? node.items : []) {
      const { entries } = this.#included(item, set);
      const standby = entries.get("x-standby");
      if (standby !== undefined)
        this.#options.problems.warn(
          standby.at,
          "x-standby is ignored at the top of an included file: write volumes.NAME.x-standby",
        );
      const included = map(
        [...entries].filter(([key]) => INCLUDED_SECTIONS.has(key)),
        file,
      );
      warnOfTaggedObjects(included, written, this.#options.problems);
      warnOfMerge(included, written, "", this.#options.problems);
      result = composeFile.merge(withoutReplaced(included, written), result, this.#rules);
    }
    return result;
  }

  /** An included file is a project of its own, with its folder and its `.env` file. */
  #included(item: YamlNode, set: FileSet): MapNode {
    const { files, problems } = this.#options;
    const { path: paths = [], project_directory, env_file = [] } = include.valueOf(item);
    const [first = ""] = paths;
    if (set.includedBy.includes(first))
      problems.error(item.at, `include leads back to ${shownPath(first)}`);
    problems.throwErrors();
    const folder = project_directory ?? dirname(first);
    const variables = files.variables(folder, env_file, set.variables);
    const documents = paths.flatMap((path) => files.documents(path, shownPath(path)));
    const includedBy = [...set.includedBy, first];
    const included = this.load({ paths, documents, folder, variables, includedBy });
    const services = entryOf(included, "services");
    for (const name of services?.kind === "map" ? services.entries.keys() : [])
      if (!this.#includedVariables.has(name)) this.#includedVariables.set(name, variables);
    return included;
  }
}
