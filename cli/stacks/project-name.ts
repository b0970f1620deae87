/** The name of a project. It is chosen before the files are read, which can use it as a variable. */
import { basename } from "node:path";

import { interpolateTree, type Variables } from "./core/interpolate.js";
import type { Problems } from "./core/problems.js";
import { entryOf, textOf, type YamlNode } from "./core/yaml-tree.js";
import type { FoundFiles } from "./find-files.js";

export const PROJECT_NAME = "COMPOSE_PROJECT_NAME";

/** Compose chooses the same name, so both tools agree on the names of volumes. */
export function projectName(
  documents: readonly YamlNode[],
  { folder, variables }: FoundFiles,
  problems: Problems,
): string {
  const chosen = variables.get(PROJECT_NAME) ?? "";
  if (chosen !== "") return chosen;
  const written = writtenName(documents, variables, problems);
  if (written === undefined) return normalized(basename(folder));
  const name = textOf(written) ?? "";
  // Under Compose's name, a stack that is already deployed would start again with empty volumes.
  if (name !== normalized(name))
    problems.warn(written.at, `name differs from Compose, which makes it ${normalized(name)}`);
  return name;
}

/** The `name` of the last document that has one. */
export function writtenName(
  documents: readonly YamlNode[],
  variables: Variables,
  problems: Problems,
): YamlNode | undefined {
  const name = documents
    .map((document) => entryOf(document, "name"))
    .findLast((node) => node?.tag ?? textOf(node));
  if (name === undefined || name.tag === "reset") return undefined;
  return interpolateTree(name, variables, problems);
}

function normalized(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, "")
    .replace(/^[_-]+/, "");
}
