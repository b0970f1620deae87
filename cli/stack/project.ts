/** Loads a stack from its Compose files, up to what `skep stack config` prints. */
import type { Variables } from "./core/interpolate.js";
import { enabledServices } from "./core/services.js";
import type { Dialect } from "./core/shape.js";
import type { MapNode } from "./core/yaml-tree.js";
import { type FileSource, loadFiles } from "./load-files.js";
import { type ComposeFile, composeFile } from "./schema/compose-file.js";

export interface Project {
  /** Empty if the stack has none. */
  readonly name: string;
  readonly dialect: Dialect;
  /** That of the first file; relative paths start here. */
  readonly folder: string;
  /** The merged files in canonical form, for its positions and for printing. */
  readonly root: MapNode;
  readonly model: ComposeFile;
  readonly variables: Variables;
  /** Each warning comes with file and line. */
  readonly warnings: readonly string[];
}

/**
 * With `keep-variables`, `model` is incomplete, and only `root` can be used.
 *
 * @param profiles in addition to those in `COMPOSE_PROFILES`
 * @throws ComposeFileError, BadValueError
 */
export function loadProject(source: FileSource, profiles: readonly string[]): Project {
  const loaded = loadFiles(source, profiles);
  const { name, folder, problems, variables } = loaded;
  const root = enabledServices(loaded.root, loaded.profiles, { dialect: source.dialect, problems });
  problems.throwErrors();
  const model = composeFile.valueOf(root);
  return {
    name,
    dialect: source.dialect,
    folder,
    root,
    model,
    variables,
    warnings: problems.warnings,
  };
}
