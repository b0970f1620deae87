/**
 * Released addresses or ports that must not be reused yet, because hosts, DNS resolvers and open
 * connections may still associate them with their previous owner.
 */

/** Cooldown of a released address or port before it is reused. */
export const COOLDOWN_MS = 60_000;

export class Cooldowns<Key> {
  /** End of each cooldown, the earliest first. */
  readonly #untilMs = new Map<Key, number>();

  start(key: Key, releasedMs: number): void {
    this.#untilMs.delete(key);
    this.#untilMs.set(key, releasedMs + COOLDOWN_MS);
  }

  /** The address or port is in use again. */
  cancel(key: Key): void {
    this.#untilMs.delete(key);
  }

  has(key: Key, nowMs: number): boolean {
    return (this.#untilMs.get(key) ?? nowMs) > nowMs;
  }

  keys(): Iterable<Key> {
    return this.#untilMs.keys();
  }

  count(nowMs: number): number {
    for (const [key, untilMs] of this.#untilMs) {
      if (untilMs > nowMs) break;
      this.#untilMs.delete(key);
    }
    return this.#untilMs.size;
  }
}
