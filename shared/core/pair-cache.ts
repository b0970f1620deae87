/** Remembers a result for each pair of immutable objects, as long as both are in use. */
export class PairCache<First extends object, Second extends object, Result> {
  readonly #results = new WeakMap<First, WeakMap<Second, { readonly result: Result }>>();

  get(first: First, second: Second, compute: () => Result): Result {
    const known = this.#results.get(first) ?? new WeakMap<Second, { readonly result: Result }>();
    const entry = known.get(second) ?? { result: compute() };
    this.#results.set(first, known.set(second, entry));
    return entry.result;
  }
}
