/** A map from each key to a set of values. */
export class Multimap<Value> {
  readonly #groups = new Map<string, Set<Value>>();

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  /** In the order in which they were added. */
  get(key: string): Value[] {
    return [...(this.#groups.get(key) ?? [])];
  }

  keys(): Iterable<string> {
    return this.#groups.keys();
  }

  add(key: string, value: Value): void {
    this.#groups.set(key, (this.#groups.get(key) ?? new Set<Value>()).add(value));
  }

  delete(key: string, value: Value): void {
    const group = this.#groups.get(key);
    if (group?.delete(value) === true && group.size === 0) this.#groups.delete(key);
  }
}
