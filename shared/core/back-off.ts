/** Exponential back-off: the delays between the attempts of something that keeps failing. */

export interface BackOff {
  /** The delay after the first failure. Each further failure multiplies it by `factor`, up to `limitMs`. */
  readonly firstMs: number;
  readonly limitMs: number;
  /** The default is 2. */
  readonly factor?: number;
}

/** @param failures counts the failures in a row, from 1 */
export function backOffMs({ factor = 2, firstMs, limitMs }: BackOff, failures: number): number {
  return Math.min(limitMs, Math.ceil(firstMs * factor ** (failures - 1)));
}
