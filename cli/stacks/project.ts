/** Loads a stack from its Compose files, up to what `skep stack config` prints. */
import { resolve } from "node:path";

import { UsageError } from "../errors.js";
import { warnOfDifferences } from "./core/differences.js";
import type { Variables } from "./core/interpolate.js";
import { Problems } from "./core/problems.js";
import { checkImages, enabledServices, profilesOf } from "./core/services.js";
import { type Dialect, withAppliedKeys } from "./core/shape.js";
import { entryOf, type MapNode, textOf } from "./core/yaml-tree.js";
import { type FileChoice, findFiles } from "./find-files.js";
import { FileLoader } from "./load-files.js";
import { type OverrideChoice, withOverrideFile } from "./override-file.js";
import { ProjectFiles, STDIN } from "./project-files.js";
import { PROJECT_NAME, projectName, writtenName } from "./project-name.js";
import { type ComposeFile, composeFile, withExternalNames } from "./schema/compose-file.js";

export interface FileSource extends FileChoice, OverrideChoice {
  /** If this is undefined, the stack gets the name of the project. */
  readonly stackName: string | undefined;
  readonly interpolation: "replace-variables" | "keep-variables";
  /** A service whose profiles are activated in addition to the chosen profiles. */
  readonly service?: string | undefined;
  /** @throws BadValueError if the file cannot be read */
  readText(path: string): string;
}

export interface Project {
  /** The name of the stack, or an empty string if it has none. */
  readonly name: string;
  /** The dialect is only recorded here. The other fields hold everything that follows from it. */
  readonly readAs: Dialect;
  /** The absolute paths of the merged files; `-` is the standard input. */
  readonly files: readonly string[];
  /** The absolute paths of all Compose files, also of those that `include` and `extends` name. */
  readonly composePaths: readonly string[];
  /** The absolute paths of the env files that were named in place of `.env`. */
  readonly envFiles: readonly string[];
  /** The active profiles. */
  readonly profiles: readonly string[];
  /** The names of all services, also of those whose profiles are not active. */
  readonly serviceKeys: readonly string[];
  /** The folder at which relative paths start. By default, it is the folder of the first file. */
  readonly folder: string;
  /** The merged files in canonical form, for its positions and for printing. */
  readonly root: MapNode;
  readonly model: ComposeFile;
  /** The services as the files declare them, including those of inactive profiles. */
  readonly declaredServices?: ComposeFile["services"];
  readonly variables: Variables;
  /** New tasks are labelled with the Git commit of this folder. */
  readonly workTree?: string;
  /** The images for which the cluster's copy is used if no registry has them. */
  readonly localImages?: readonly string[];
  /** The services that count as failed if they keep exiting, even with exit code 0. */
  readonly longRunning?: readonly string[];
  /** The update order of routed services that set none. If undefined, the API's default applies. */
  readonly routedOrder?: "start-first";
  /** The services that the deployment leaves out on purpose, so that they are no orphans. */
  readonly leftOut?: readonly string[];
  /** What the plan says about the project's databases. */
  readonly planLines?: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * With `keep-variables`, `model` is incomplete, and only `root` can be used.
 *
 * @param profiles the profiles to activate. If there are none, `COMPOSE_PROFILES` names them.
 * @throws UsageError without a file, ComposeFileError, BadValueError
 */
export function loadProject(source: FileSource, profiles: readonly string[]): Project {
  const { stackName, dialect, service = "" } = source;
  const problems = new Problems();
  const files = new ProjectFiles((path) => source.readText(path), problems);
  const env = { ...source.env, ...(stackName !== undefined && { [PROJECT_NAME]: stackName }) };
  const found = withOverrideFile(findFiles({ ...source, env }, files), source, files);
  const { paths, folder } = found;
  if (paths.length === 0)
    throw new UsageError("this directory has no compose.yaml: specify a Compose file with -c");
  if (dialect === "compose" && stackName !== undefined)
    for (const at of files.usesOf(PROJECT_NAME))
      problems.warn(
        at,
        `${PROJECT_NAME} is ${stackName} here, whereas Compose ignores -p in this file`,
      );

  const documents = paths.flatMap((path) => files.documents(path));
  const name =
    dialect === "compose"
      ? projectName(documents, found, problems)
      : (stackName ?? textOf(writtenName(documents, found.variables, new Problems())) ?? "");
  const variables = new Map(found.variables);
  if (name !== "" && !variables.get(PROJECT_NAME)) variables.set(PROJECT_NAME, name);

  const chosen =
    profiles.length > 0 ? profiles : (variables.get("COMPOSE_PROFILES")?.match(/[^\s,]+/g) ?? []);
  const activeProfiles = (root: MapNode): string[] => [
    ...new Set([...chosen, ...profilesOf(entryOf(entryOf(root, "services"), service))]),
  ];
  const keepsVariables = source.interpolation === "keep-variables";
  const loader = new FileLoader({ files, problems, dialect, keepsVariables, activeProfiles });
  const merged = loader.load({ paths, documents, folder, variables, includedBy: [] });
  const root = enabledServices(withExternalNames(merged), activeProfiles(merged), problems);
  const model = withAppliedKeys(composeFile.valueOf(root), composeFile, dialect);
  checkImages(root, model.services ?? [], problems);
  if (dialect === "compose") warnOfDifferences(root, "", problems);
  problems.throwErrors();
  const services = entryOf(merged, "services");
  return {
    name,
    readAs: dialect,
    files: paths.map(absolute),
    composePaths: files.composePaths,
    envFiles: found.envFiles.map(absolute),
    profiles: activeProfiles(merged),
    serviceKeys: services?.kind === "map" ? [...services.entries.keys()] : [],
    folder,
    root,
    model,
    declaredServices: composeFile.valueOf(merged).services,
    variables,
    warnings: [...found.notes, ...problems.warnings],
  };
}

function absolute(path: string): string {
  return path === STDIN ? path : resolve(path);
}
