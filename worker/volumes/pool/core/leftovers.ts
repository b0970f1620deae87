/** Decides about the subvolumes that a crash, or a removal past Skep, has left without a volume of the engine. */
import type { Marks } from "./layout.js";

export type Leftover =
  | { readonly kind: "delete"; readonly copyId: string }
  | { readonly kind: "unmark"; readonly copyId: string }
  | { readonly kind: "keep"; readonly copyId: string; readonly name: string };

export interface LeftoverInput {
  /** The copies that have a subvolume. */
  readonly subvolumes: readonly string[];
  /** The copies that have a volume of the engine. */
  readonly volumes: ReadonlySet<string>;
  readonly marks: Marks;
  /** The copies that the last look found unfinished. Until then, a repeated order may finish them. */
  readonly unfinishedBefore: ReadonlySet<string>;
}

export function findLeftovers(input: LeftoverInput): Leftover[] {
  const { marks, subvolumes, unfinishedBefore, volumes } = input;
  const abandoned = [...marks.unfinished]
    .filter((copyId) => unfinishedBefore.has(copyId))
    .map((copyId): Leftover => ({ kind: volumes.has(copyId) ? "unmark" : "delete", copyId }));
  const vanished = subvolumes
    .filter((copyId) => !volumes.has(copyId) && !marks.unfinished.has(copyId))
    .map((copyId): Leftover => ({ kind: "keep", copyId, name: keptName(copyId, marks) }));
  return [...abandoned, ...vanished];
}

/** The name is one that only administrators may mount, so no task starts on the copy by accident. */
function keptName(copyId: string, { names }: Marks): string {
  const name = (names.get(copyId) ?? "pooled").replace(/\.(?:kept|scratch)-[a-z\d]{8}$/, "");
  const suffix = copyId.toLowerCase().replace(/[^a-z\d]/g, "");
  return `${name}.kept-${suffix.slice(0, 8)}`;
}
