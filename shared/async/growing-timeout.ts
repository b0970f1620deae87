/**
 * A timeout for something that is tried again after it expires. A fixed one allows no progress on a
 * link or a host that always needs longer, and a long one detects failures late.
 */
import type { BackOff } from "../core/back-off.js";

export class GrowingTimeout {
  readonly #firstMs: number;
  readonly #limitMs: number;
  #ms: number;

  constructor({ firstMs, limitMs }: BackOff) {
    this.#firstMs = firstMs;
    this.#limitMs = limitMs;
    this.#ms = firstMs;
  }

  get ms(): number {
    return this.#ms;
  }

  /** Doubles the timeout, up to its limit. */
  grow(): void {
    this.#ms = Math.min(this.#limitMs, 2 * this.#ms);
  }

  /** Doubles the timeout unless the failure came too early to be caused by it. */
  failed(tookMs: number): void {
    if (2 * tookMs >= this.#ms) this.grow();
  }

  /** Lowers the timeout to twice what a success took, but not below its first value. */
  succeeded(tookMs: number): void {
    this.#ms = Math.max(this.#firstMs, Math.min(this.#ms, Math.ceil(2 * tookMs)));
  }
}
