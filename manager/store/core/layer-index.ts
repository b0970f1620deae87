/**
 * An index over a layer: the uncommitted rows that have, or had, a key. Built at the first query
 * and kept while that costs less than building it again; most commands only look up ids and never need it.
 */
import type { Version } from "./layer.js";
import { type Identified, mergeById } from "./listing.js";

const NONE: ReadonlySet<never> = new Set();

export class LayerIndex<Id extends string, T extends Identified<Id>> {
  readonly #chains: ReadonlyMap<Id, Version<T>>;
  readonly #keyOf: (row: T) => string | undefined;
  /** Each key maps to the ids of all rows of which any version, committed or not, has that key. */
  #touched: Map<string, Set<Id>> | undefined;
  #changesSinceQuery = 0;

  constructor(chains: ReadonlyMap<Id, Version<T>>, keyOf: (row: T) => string | undefined) {
    this.#chains = chains;
    this.#keyOf = keyOf;
  }

  /** @param committed the committed rows with that key, ordered by id. */
  list(key: string, committed: readonly T[]): readonly T[] {
    const affectedIds = this.affectedIds(key);
    if (affectedIds.size === 0) return committed;
    return mergeById(committed, affectedIds, (id) => {
      const row = this.#chains.get(id)?.value;
      return row !== undefined && this.#keyOf(row) === key ? row : undefined;
    });
  }

  /** Ids of all rows whose committed value may differ from the current one for this key. */
  affectedIds(key: string): ReadonlySet<Id> {
    if (this.#chains.size === 0) return NONE;
    this.#changesSinceQuery = 0;
    this.#touched ??= this.#build();
    return this.#touched.get(key) ?? NONE;
  }

  chainChanged(id: Id, before: Version<T> | undefined, after: Version<T> | undefined): void {
    if (this.#touched === undefined) return;
    if (++this.#changesSinceQuery > this.#chains.size) {
      this.#touched = undefined;
      return;
    }
    // A write only adds a version to the chain, so only the key of that version can be new.
    if (before !== undefined && after?.prior === before) this.#add(id, after.value, this.#touched);
    else {
      for (let at = before; at !== undefined; at = at.prior) this.#remove(id, at.value);
      for (let at = after; at !== undefined; at = at.prior) this.#add(id, at.value, this.#touched);
    }
  }

  #build(): Map<string, Set<Id>> {
    const affectedIds = new Map<string, Set<Id>>();
    for (const [id, chain] of this.#chains)
      for (let at: Version<T> | undefined = chain; at !== undefined; at = at.prior)
        this.#add(id, at.value, affectedIds);
    return affectedIds;
  }

  #add(id: Id, row: T | undefined, affectedIds: Map<string, Set<Id>>): void {
    const key = row === undefined ? undefined : this.#keyOf(row);
    if (key === undefined) return;
    const ids = affectedIds.get(key);
    if (ids === undefined) affectedIds.set(key, new Set([id]));
    else ids.add(id);
  }

  #remove(id: Id, row: T | undefined): void {
    const key = row === undefined ? undefined : this.#keyOf(row);
    if (key === undefined) return;
    const ids = this.#touched?.get(key);
    if (ids?.delete(id) === true && ids.size === 0) this.#touched?.delete(key);
  }
}
