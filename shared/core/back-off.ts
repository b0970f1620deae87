/** Exponential back-off: the delays between the attempts of something that keeps failing. */

export interface BackOff {
  /** The delay after the first failure. Each further failure doubles it, up to `limitMs`. */
  readonly firstMs: number;
  readonly limitMs: number;
}

/** @param failures counts the failures in a row, from 1 */
export function backOffMs({ firstMs, limitMs }: BackOff, failures: number): number {
  return Math.min(limitMs, firstMs * 2 ** (failures - 1));
}
