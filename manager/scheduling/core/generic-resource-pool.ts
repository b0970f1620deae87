/**
 * Free generic resources of a node. A resource is held by its task until the task has ended, even
 * if the node stops advertising it; it is never assigned twice.
 */
import type { GenericDemand } from "../../../shared/model/generic-resources.js";
import type { GenericShare } from "../../../shared/model/task.js";

export class GenericResourcePool {
  #capacity: ReadonlyMap<string, GenericShare> = new Map();
  readonly #counts = new Map<string, number>();
  /**
   * Tasks holding each named resource, by kind: more than one only if an agent reported it that
   * way.
   */
  readonly #names = new Map<string, Map<string, number>>();

  setCapacity(capacity: readonly GenericShare[]): void {
    this.#capacity = new Map(capacity.map((share) => [share.kind, share]));
  }

  hasRoomFor(demands: readonly GenericDemand[]): boolean {
    return demands.every(({ kind, count }) => this.left(kind) >= count);
  }

  left(kind: string): number {
    const capacity = this.#capacity.get(kind);
    if (capacity?.names !== undefined) return this.#freeNames(kind).length;
    return (capacity?.count ?? 0) - (this.#counts.get(kind) ?? 0);
  }

  /** Whether exactly these resources are available and free. */
  has(shares: readonly GenericShare[]): boolean {
    return shares.every(({ kind, count, names }) =>
      names === undefined
        ? this.left(kind) >= count
        : names.every((name) => this.#freeNames(kind).includes(name)),
    );
  }

  /** The resources that a task with these demands would get: the first free names. */
  choose(demands: readonly GenericDemand[]): readonly GenericShare[] {
    return demands.map(({ kind, count }) => {
      const named = this.#capacity.get(kind)?.names !== undefined;
      return named
        ? { kind, count, names: this.#freeNames(kind).slice(0, count) }
        : { kind, count };
    });
  }

  /** @param change 1: allocate, -1: release */
  count(shares: readonly GenericShare[], change: 1 | -1): void {
    for (const { kind, count, names = [] } of shares) {
      add(this.#counts, kind, count * change);
      let reserved = this.#names.get(kind);
      if (reserved === undefined) this.#names.set(kind, (reserved = new Map<string, number>()));
      for (const name of names) add(reserved, name, change);
    }
  }

  #freeNames(kind: string): readonly string[] {
    const reserved = this.#names.get(kind);
    const names = this.#capacity.get(kind)?.names ?? [];
    return names.filter((name) => reserved?.has(name) !== true);
  }
}

function add(counts: Map<string, number>, key: string, change: number): void {
  const sum = (counts.get(key) ?? 0) + change;
  if (sum === 0) counts.delete(key);
  else counts.set(key, sum);
}
