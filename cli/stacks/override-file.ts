/**
 * Decides whether the override file is read. Compose always reads it, but it often has settings for development, and
 * pipelines of 0.5.0 rely on its being left out. So a new stack gets only a file that was written for the cluster, and
 * a deployed stack gets the file only on request.
 */
import { Problems } from "./core/problems.js";
import type { Dialect, Shape } from "./core/shape.js";
import { type FoundFiles, isOverrideFile } from "./find-files.js";
import type { ProjectFiles } from "./project-files.js";
import { projectName } from "./project-name.js";
import { composeFile } from "./schema/compose-file.js";

/** The text is searched, because a file that is left out must cause no error. */
const KEY_FOR_CLUSTER = new RegExp(
  `^[^#\\n]*\\b(${ownKeys(composeFile).join("|")})["']?\\s*:`,
  "m",
);

export interface OverrideChoice {
  readonly dialect: Dialect;
  /** The files of the stack's last release. They are undefined for a stack that does not exist yet. */
  readonly deployedFiles?: readonly string[] | undefined;
}

export function withOverrideFile(
  found: FoundFiles,
  { deployedFiles, dialect }: OverrideChoice,
  files: ProjectFiles,
): FoundFiles {
  const { notes, override, paths } = found;
  const [file] = paths;
  if (override === undefined || file === undefined) return found;
  const both = `-c ${file} -c ${override}`;
  const noted = (note: string): FoundFiles => ({ ...found, notes: [...notes, note] });
  const isForCluster = (): boolean => files.contains(override, KEY_FOR_CLUSTER);
  if (dialect === "stack" || (deployedFiles === undefined && !isForCluster()))
    return noted(`${override} is not read: to add it, use ${both}`);
  if (deployedFiles?.some(isOverrideFile) === false)
    return noted(
      `${override} is not read, because the stack was deployed without it: to add it, run \`skep deploy ${both}\` once`,
    );
  // The other commands find the stack's name without asking the cluster which files count.
  const nameOf = (some: readonly string[]): string =>
    projectName(
      some.flatMap((path) => files.documents(path)),
      found,
      new Problems(),
    );
  if (nameOf([file]) !== nameOf([file, override]))
    return noted(`${override} is not read, because it renames the stack: to add it, use ${both}`);
  const reading = `Reading ${override} too, as Compose does: to leave it out, use -c ${file}`;
  return { ...(deployedFiles === undefined ? noted(reading) : found), paths: [file, override] };
}

function ownKeys({ keys = {} }: Shape<unknown>): string[] {
  return Object.entries(keys).flatMap(([key, shape]) =>
    key.startsWith("x-") ? [key] : ownKeys(shape),
  );
}
