/** The files that are in a project's copy of a recipe, including those of the user. */
import { type Dirent, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

import { shownPath } from "../stacks/project-files.js";
import { readForSearch, readIfExists, TEMPORARY_SUFFIX } from "./project-text.js";
import { RECORD_NAME } from "./recipe-record.js";

/** A copy contains these names if its folder is the project's own folder. */
const SKIPPED_NAMES = new Set([".git", "node_modules", RECORD_NAME]);

export class CopyFiles {
  /**
   * The paths are relative to the folder, with `/` between their parts. A link counts as a file.
   */
  readonly paths: ReadonlySet<string>;
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
    this.paths = new Set(this.#pathsBelow("").sort());
  }

  shown(path: string): string {
    return shownPath(join(this.#folder, path));
  }

  /** @throws InvalidArgumentError if the file is not text */
  read(path: string): string | undefined {
    return readIfExists(join(this.#folder, path));
  }

  readForSearch(path: string): string {
    return readForSearch(join(this.#folder, path));
  }

  areEqual(path: string, other: string): boolean {
    return readFileSync(join(this.#folder, path)).equals(readFileSync(join(this.#folder, other)));
  }

  #pathsBelow(parent: string): string[] {
    return this.#entriesOf(parent)
      .filter(({ name }) => !SKIPPED_NAMES.has(name) && !name.endsWith(TEMPORARY_SUFFIX))
      .flatMap((entry) => {
        const path = posix.join(parent, entry.name);
        return entry.isDirectory() ? this.#pathsBelow(path) : [path];
      });
  }

  /** A local database may keep its data here, in a folder of another user. */
  #entriesOf(parent: string): Dirent[] {
    try {
      return readdirSync(join(this.#folder, parent), { withFileTypes: true });
    } catch (error) {
      if (parent !== "" && (error as NodeJS.ErrnoException).code === "EACCES") return [];
      throw error;
    }
  }
}
