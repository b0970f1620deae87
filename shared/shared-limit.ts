/**
 * Limits what all clients of a server occupy together, such as idle connections or unread bytes.
 * Above the limit the largest occupation ends, and the oldest of equal ones, so that slow clients never
 * keep new ones out.
 */
export class SharedLimit {
  readonly #max: number;
  /** The size of each occupation, by the function that ends it. The oldest comes first. */
  readonly #occupied = new Map<() => void, number>();
  #total = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get total(): number {
    return this.#total;
  }

  /**
   * Sets how much is occupied; an occupation keeps its place in the order.
   * @param end identifies it, and is called if it has to end
   */
  occupy(end: () => void, amount: number): void {
    this.#total += amount - (this.#occupied.get(end) ?? 0);
    this.#occupied.set(end, amount);
    while (this.#total > this.#max) {
      const largest = this.#largest();
      if (largest === undefined) return;
      this.release(largest);
      largest();
    }
  }

  /** Does nothing if it has ended. */
  release(end: () => void): void {
    this.#total -= this.#occupied.get(end) ?? 0;
    this.#occupied.delete(end);
  }

  #largest(): (() => void) | undefined {
    let largest: { readonly end: () => void; readonly amount: number } | undefined;
    for (const [end, amount] of this.#occupied)
      if (largest === undefined || amount > largest.amount) largest = { end, amount };
    return largest?.end;
  }
}
