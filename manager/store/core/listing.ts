/**
 * Cached lists of rows ordered by id. Sorting on every change would make a bulk load quadratic, and
 * sorting on every read would be linear in the cluster size for each decision. The list of the last
 * read is therefore kept, and later changes are merged into it at the next read. A list that is
 * never read is never built.
 */

export interface Identified<Id extends string> {
  readonly id: Id;
}

/** The current ids: a `Set` of ids or a `Map` by id. */
export interface IdSet<Id extends string> {
  has(id: Id): boolean;
  keys(): IterableIterator<Id>;
}

/** Merging is cheaper than sorting while less than one in this many rows has changed. */
const MERGE_FRACTION = 4;
/**
 * With fewer changes the cached list is always kept: merging into a small list is as cheap as
 * sorting it.
 */
const MERGE_ALWAYS = 64;

/** Up to this many changes are spliced individually. */
const SPLICED_MAX = 16;

export class Listing<Id extends string, T extends Identified<Id>> {
  #rows: readonly T[] | undefined;
  #stale: Set<Id> | undefined;

  /** Must be called when a row was added, replaced or removed. */
  invalidate(id: Id): void {
    if (this.#rows === undefined) return;
    this.#stale ??= new Set();
    this.#stale.add(id);
    if (this.#stale.size < MERGE_ALWAYS) return;
    if (this.#stale.size * MERGE_FRACTION > this.#rows.length) {
      this.#rows = undefined;
      this.#stale = undefined;
    }
  }

  /** Ordered by id. The returned array is never modified later. */
  read(members: IdSet<Id>, get: (id: Id) => T | undefined): readonly T[] {
    if (this.#rows === undefined) this.#rows = sortedRows(members.keys(), get);
    else if (this.#stale !== undefined) {
      this.#rows = mergeById(this.#rows, this.#stale, (id) =>
        members.has(id) ? get(id) : undefined,
      );
    }
    this.#stale = undefined;
    return this.#rows;
  }
}

/**
 * Merges changed rows into a sorted list. Reads few of the existing rows: at a hundred thousand
 * rows, reading every id would dominate the cost.
 * @param rows ordered by id
 * @param changed ids whose current row, or undefined if it was removed, is returned by `get`
 */
export function mergeById<Id extends string, T extends Identified<Id>>(
  rows: readonly T[],
  changed: Iterable<Id>,
  get: (id: Id) => T | undefined,
): readonly T[] {
  const ids = [...changed].sort();
  return ids.length <= SPLICED_MAX ? spliced(rows, ids, get) : merged(rows, ids, get);
}

/**
 * Splices single rows into a copy: moving the rows behind an index is faster than iterating over
 * them.
 */
function spliced<Id extends string, T extends Identified<Id>>(
  rows: readonly T[],
  ids: readonly Id[],
  get: (id: Id) => T | undefined,
): readonly T[] {
  const copy = rows.slice();
  for (const id of ids) {
    const index = lowerBound(copy, id, 0);
    const row = get(id);
    const present = copy[index]?.id === id;
    if (row === undefined) copy.splice(index, present ? 1 : 0);
    else if (present) copy[index] = row;
    else copy.splice(index, 0, row);
  }
  return copy;
}

/** Merges in one pass. */
function merged<Id extends string, T extends Identified<Id>>(
  rows: readonly T[],
  ids: readonly Id[],
  get: (id: Id) => T | undefined,
): readonly T[] {
  const all: T[] = [];
  let next = 0;
  for (const id of ids) {
    const index = lowerBound(rows, id, next);
    while (next < index) all.push(rows[next++] as T);
    if (rows[next]?.id === id) next++;
    const row = get(id);
    if (row !== undefined) all.push(row);
  }
  while (next < rows.length) all.push(rows[next++] as T);
  return all;
}

/** The first index from `from` on whose id is not less than `id`. */
function lowerBound<Id extends string>(
  rows: readonly Identified<Id>[],
  id: Id,
  from: number,
): number {
  let low = from;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((rows[middle] as Identified<Id>).id < id) low = middle + 1;
    else high = middle;
  }
  return low;
}

function sortedRows<Id extends string, T>(
  ids: Iterable<Id>,
  get: (id: Id) => T | undefined,
): readonly T[] {
  const rows: T[] = [];
  for (const id of [...ids].sort()) {
    const row = get(id);
    if (row !== undefined) rows.push(row);
  }
  return rows;
}
