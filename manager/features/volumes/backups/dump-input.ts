/** Passes a dump to restic, and then confirms its size. Without that confirmation, restic stores nothing. */
export class DumpInput {
  /** The error with which the dump has failed. */
  failure: Error | undefined;
  isEmpty = false;
  readonly #dump: AsyncIterable<Uint8Array>;
  readonly #confirm: (bytes: number) => Promise<unknown>;

  constructor(dump: AsyncIterable<Uint8Array>, confirm: (bytes: number) => Promise<unknown>) {
    this.#dump = dump;
    this.#confirm = confirm;
  }

  /**
   * A failure ends the input without a confirmation, so that restic ends by itself and removes its lock.
   * @param start the dump begins when this resolves
   */
  async *read(start: Promise<unknown>): AsyncIterable<Uint8Array> {
    await start;
    let bytes = 0;
    for await (const chunk of this.#untilFailure()) {
      bytes += chunk.length;
      yield chunk;
    }
    if (this.failure !== undefined) return;
    if (bytes === 0) this.isEmpty = true;
    else await this.#confirm(bytes);
  }

  /** This is a generator of its own, so that it does not catch a failure of restic's connection at the `yield` of `read`. */
  async *#untilFailure(): AsyncIterable<Uint8Array> {
    try {
      for await (const chunk of this.#dump) yield chunk;
    } catch (error) {
      this.failure = error as Error;
    }
  }
}
