/**
 * Decides whether the override file is read. Compose always reads it, and many applications keep their ports and
 * passwords there. But it often has settings for development, so a deployed stack gets it only on request.
 */
import { Problems } from "./core/problems.js";
import type { Dialect } from "./core/shape.js";
import { type FoundFiles, isOverrideFile } from "./find-files.js";
import type { ProjectFiles } from "./project-files.js";
import { projectName } from "./project-name.js";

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
  if (dialect === "stack") return noted(`${override} is not read: to add it, use ${both}`);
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
