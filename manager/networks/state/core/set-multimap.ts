/** Sets of members by their keys. It keeps no empty set. */
export class SetMultimap<Key, Member> {
  readonly #groups = new Map<Key, Set<Member>>();

  of(key: Key): ReadonlySet<Member> {
    return this.#groups.get(key) ?? new Set();
  }

  add(key: Key, member: Member): void {
    const group = this.#groups.get(key) ?? new Set();
    this.#groups.set(key, group.add(member));
  }

  delete(key: Key, member: Member): void {
    const group = this.#groups.get(key);
    group?.delete(member);
    if (group?.size === 0) this.#groups.delete(key);
  }
}
