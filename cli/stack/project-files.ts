/** Reads the files that a project consists of, up to a number that real projects do not reach. */
import { relative, resolve } from "node:path";

import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { BadValueError } from "../errors.js";
import { parseEnvFile } from "./core/env-file.js";
import type { Variables } from "./core/interpolate.js";
import { ComposeFileError, type Problems } from "./core/problems.js";
import type { Position, YamlNode } from "./core/yaml-tree.js";
import { parseYaml } from "./parse-yaml.js";

export const STDIN = "-";

/** Files that include two others each would double with every level. */
const FILES_MAX = 200;

export class ProjectFiles {
  readonly #readText: (path: string) => string;
  readonly #problems: Problems;
  readonly #shared = new Map<string, string>();
  readonly #composePaths = new Set<string>();
  #filesRead = 0;

  constructor(readText: (path: string) => string, problems: Problems) {
    this.#readText = readText;
    this.#problems = problems;
  }

  /** The absolute paths of the Compose files that have been asked for so far. */
  get composePaths(): string[] {
    return [...this.#composePaths];
  }

  /** One that cannot be read or decoded exists: its error follows when it is used. */
  exists(path: string): boolean {
    try {
      this.#readText(path);
      return true;
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      return !isMissing(error);
    }
  }

  /**
   * @param label for messages
   * @throws ComposeFileError, BadValueError if the file cannot be read
   */
  documents(path: string, label = path === STDIN ? "standard input" : path): YamlNode[] {
    if (path !== STDIN) this.#composePaths.add(resolve(path));
    return parseYaml(this.#text(path), label, this.#problems);
  }

  /**
   * Of an env file, which many services can share.
   *
   * @throws BadValueError if the file cannot be read
   */
  sharedText(path: string): string {
    const text = this.#shared.get(path) ?? this.#text(path);
    this.#shared.set(path, text);
    return text;
  }

  /**
   * `known`, and the variables of files that it lacks.
   *
   * @param paths none means the `.env` file in `folder`, if it exists
   */
  variables(folder: string, paths: readonly string[], known: Variables): Variables {
    const found = new Map<string, string>();
    const source = { variables: known, earlier: found, problems: this.#problems };
    for (const path of paths.length === 0 ? [resolve(folder, ".env")] : paths) {
      try {
        const file = { ...source, file: shownPath(path), format: "compose" } as const;
        for (const [name, value] of parseEnvFile(this.sharedText(path), file))
          found.set(name, value);
      } catch (error) {
        if (paths.length > 0 || !isMissing(error)) throw error;
      }
    }
    return new Map([...found, ...known]);
  }

  /** Where the env files that have been read so far refer to a variable. */
  usesOf(name: string): Position[] {
    const use = new RegExp(`^[^#']*\\$\\{?${name}\\b`);
    return [...this.#shared].flatMap(([path, text]) =>
      text
        .split("\n")
        .flatMap((line, index) =>
          use.test(line) ? { file: shownPath(path), line: index + 1 } : [],
        ),
    );
  }

  #text(path: string): string {
    this.#filesRead += 1;
    if (this.#filesRead > FILES_MAX) {
      throw new ComposeFileError(`a stack can have up to ${FILES_MAX} files`);
    }
    return this.#readText(path);
  }
}

/** A folder counts as missing, because Python's virtual environments are often called `.env`. */
export function isMissing(error: unknown): boolean {
  if (!(error instanceof BadValueError)) return false;
  const { code = "ENOENT" } = (error.cause ?? {}) as NodeJS.ErrnoException;
  return ["ENOENT", "ENOTDIR", "EISDIR"].includes(code);
}

/** Relative to the working directory if it is below. */
export function shownPath(path: string): string {
  const short = relative("", path);
  return short === "" || short.startsWith("..") ? path : short;
}
