/** The three-way merge of one file. A text is undefined if the file does not exist, and each of its lines ends with `\n`. */
import { diff3Merge } from "node-diff3";

export interface Versions {
  /** The version from which both other versions were made. */
  readonly base: string | undefined;
  readonly yours: string | undefined;
  readonly recipe: string | undefined;
}

/** A file that the user has removed returns if the recipe has changed it, as it does with Git. */
export function mergeText({ base, recipe, yours }: Versions): string | undefined {
  if (yours === recipe || recipe === base) return yours;
  if (yours === base || yours === undefined) return recipe;
  if (recipe === undefined)
    return `<<<<<<< yours\n${yours}=======\n>>>>>>> the recipe has removed this file\n`;
  return diff3Merge(linesOf(yours), linesOf(base ?? ""), linesOf(recipe))
    .map(({ conflict, ok }) =>
      conflict === undefined ? ok.join("") : marked(conflict.a, conflict.b),
    )
    .join("");
}

export function linesOf(text: string): string[] {
  return text.match(/[^\n]*\n/g) ?? [];
}

/** The lines with which both sides begin and end stay outside the markers. */
function marked(yours: readonly string[], recipe: readonly string[]): string {
  const start = commonLength(yours, recipe);
  const end = commonLength(yours.slice(start).toReversed(), recipe.slice(start).toReversed());
  return [
    ...yours.slice(0, start),
    "<<<<<<< yours\n",
    ...yours.slice(start, yours.length - end),
    "=======\n",
    ...recipe.slice(start, recipe.length - end),
    ">>>>>>> recipe\n",
    ...yours.slice(yours.length - end),
  ].join("");
}

function commonLength(lines: readonly string[], others: readonly string[]): number {
  const index = lines.findIndex((line, at) => line !== others[at]);
  return index < 0 ? lines.length : index;
}
