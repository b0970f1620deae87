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

/** Without a limit, files that include two others each would double the work with every level. */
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

  /** A file that cannot be read or decoded counts as existing. Its error is reported on its use. */
  exists(path: string): boolean {
    try {
      this.#readText(path);
      return true;
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      return !isMissing(error);
    }
  }

  /** A file that cannot be read or decoded contains nothing. */
  contains(path: string, pattern: RegExp): boolean {
    try {
      return pattern.test(this.#readText(path));
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      return false;
    }
  }

  /**
   * @param label the name of the file in messages
   * @throws ComposeFileError, BadValueError if the file cannot be read
   */
  documents(path: string, label = path === STDIN ? "standard input" : path): YamlNode[] {
    if (path !== STDIN) this.#composePaths.add(resolve(path));
    return parseYaml(this.#text(path), label, this.#problems);
  }

  /**
   * Reads an env file. The text is cached, because many services can share the file.
   *
   * @throws BadValueError if the file cannot be read
   */
  sharedText(path: string): string {
    return this.#shared.getOrInsertComputed(path, () => this.#text(path));
  }

  /**
   * Returns `known`, completed by the variables of env files.
   *
   * @param paths the env files. If there are none, the `.env` in `folder` is read if it exists.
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
    const positions: Position[] = [];
    for (const [path, text] of this.#shared) {
      for (const [index, line] of text.split("\n").entries())
        if (use.test(line)) positions.push({ file: shownPath(path), line: index + 1 });
    }
    return positions;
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

/** Shortens a path below the working directory to a relative path, for messages. */
export function shownPath(path: string): string {
  const short = relative("", path);
  return short === "" || short.startsWith("..") ? path : short;
}
