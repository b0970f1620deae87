/** Loads a stack from its Compose files, up to what `skep stack config` prints. */
import { withAppliedKeys } from "./core/applied-keys.js";
import type { Variables } from "./core/interpolate.js";
import { enabledServices } from "./core/services.js";
import type { Dialect } from "./core/shape.js";
import type { MapNode } from "./core/yaml-tree.js";
import { type FileSource, loadFiles } from "./load-files.js";
import { type ComposeFile, composeFile } from "./schema/compose-file.js";

export interface Project {
  /** Empty if the stack has none. */
  readonly name: string;
  /** For the record only: what follows from it is in the other fields. */
  readonly readAs: Dialect;
  /** That of the first file; relative paths start here. */
  readonly folder: string;
  /** The merged files in canonical form, for its positions and for printing. */
  readonly root: MapNode;
  readonly model: ComposeFile;
  readonly variables: Variables;
  /** New tasks are labelled with the Git commit of this folder. */
  readonly workTree?: string;
  /** The images that the cluster's copy replaces if no registry gives them. */
  readonly localImages?: readonly string[];
  /** The services that have failed if they exit with 0 again and again. */
  readonly longRunning?: readonly string[];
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
  const model = withAppliedKeys(composeFile.valueOf(root), composeFile, source.dialect);
  return {
    name,
    readAs: source.dialect,
    folder,
    root,
    model,
    variables,
    warnings: problems.warnings,
  };
}
