/** A small map that outlasts `skepd` in a file, and whose loss does no harm. */
import { readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import type { Logger } from "../../shared/ports/logger.js";

export class StoredMap<Value> {
  readonly #path: string;
  readonly #logger: Logger;
  #entries: Promise<Map<string, Value>> | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  read(): Promise<ReadonlyMap<string, Value>> {
    return this.#load();
  }

  /** Saving never fails: a full disk must not end the daemon that cleans it. */
  async update(change: (entries: Map<string, Value>) => void): Promise<void> {
    const path = this.#path;
    const entries = await this.#load();
    change(entries);
    this.#writing = this.#writing
      .then(() => replaceFile(path, JSON.stringify(Object.fromEntries(entries)), "soon"))
      .catch((error: unknown) => this.#logger.warn({ path, error }, "cannot write the file"));
    await this.#writing;
  }

  async delete(keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return;
    await this.update((entries) => {
      for (const key of keys) entries.delete(key);
    });
  }

  #load(): Promise<Map<string, Value>> {
    this.#entries ??= readReplaceableJson<Record<string, Value>>(this.#path, this.#logger).then(
      (stored) => new Map(Object.entries(stored ?? {})),
    );
    return this.#entries;
  }
}
