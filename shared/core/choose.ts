/** Chooses among the elements of a list. */

/**
 * A comparator that sorts the elements which meet a criterion before those which do not. A criterion counts only where
 * all earlier ones are undecided.
 */
export function preferring<T>(
  ...criteria: readonly ((element: T) => boolean)[]
): (a: T, b: T) => number {
  return (a, b) => {
    for (const isPreferred of criteria) {
      const prefersA = isPreferred(a);
      if (prefersA !== isPreferred(b)) return prefersA ? -1 : 1;
    }
    return 0;
  };
}

/** Undefined unless there is exactly one element. */
export function onlyOne<T>(elements: readonly T[]): T | undefined {
  return elements.length === 1 ? elements[0] : undefined;
}
