/** Finds the known word that a misspelt one probably means. */
const TYPING_ERRORS_MAX = 2;

/** A word that is longer than any key is a value in the wrong place. */
const LENGTH_MAX = 40;

export function nearest(
  word: string,
  known: readonly string[],
  errorsMax = TYPING_ERRORS_MAX,
): string | undefined {
  if (word.length > LENGTH_MAX) return undefined;
  const ranked = known
    .map((candidate) => ({ candidate, distance: editDistance(word, candidate) }))
    .toSorted((a, b) => a.distance - b.distance);
  const [first] = ranked;
  // Two changes leave too little of a short word.
  const limit = Math.min(errorsMax, Math.floor(word.length / 2));
  return first !== undefined && first.distance <= limit ? first.candidate : undefined;
}

/** Levenshtein distance: insertions, deletions and replacements. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (const [i, letter] of Array.from(a).entries()) {
    const next = [i + 1];
    for (const [j, other] of Array.from(b).entries()) {
      const replaced = (row[j] ?? 0) + (letter === other ? 0 : 1);
      next.push(Math.min(replaced, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
