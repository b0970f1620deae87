/** The uploads of blobs that clients have begun and not ended. An upload takes several requests. */
import { randomUUID } from "node:crypto";

import { MINUTE_MS } from "../../../shared/core/time.js";
import { InvalidArgumentError, TryAgainError } from "../../../shared/errors/cluster-error.js";
import type { Blob } from "../../../shared/model/stored-image.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { BlobFolder, BlobWriter } from "./blob-folder.js";

/** Each upload has an open file. An engine runs five uploads at a time. */
const UPLOADS_MAX = 256;
const IDLE_LIMIT_MS = 5 * MINUTE_MS;

export class Uploads {
  readonly #folder: BlobFolder;
  readonly #clock: Clock;
  /** An upload is not in here while a request works on it. */
  readonly #waiting = new Map<string, { readonly writer: BlobWriter; readonly sinceMs: number }>();

  constructor(folder: BlobFolder, clock: Clock) {
    this.#folder = folder;
    this.#clock = clock;
  }

  /** @throws TryAgainError, FailedPreconditionError */
  async begin(): Promise<{ readonly id: string; readonly writer: BlobWriter }> {
    if (this.#waiting.size >= UPLOADS_MAX)
      throw new TryAgainError(`this manager has ${UPLOADS_MAX} unfinished uploads, the limit`);
    const id = randomUUID();
    const writer = await this.#folder.begin("push");
    this.#keep(id, writer);
    return { id, writer };
  }

  /** A failure ends the upload. @returns its size @throws ClusterError */
  async append(id: string, content: AsyncIterable<Buffer>): Promise<number> {
    const writer = this.#take(id);
    try {
      await writer.append(content);
    } catch (error) {
      await writer[Symbol.asyncDispose]();
      throw error;
    }
    this.#keep(id, writer);
    return writer.size;
  }

  /** @throws ClusterError */
  async end(id: string, content: AsyncIterable<Buffer>, digest: string): Promise<Blob> {
    await using writer = this.#take(id);
    await writer.append(content);
    return await writer.commit(digest);
  }

  async cancel(id: string): Promise<void> {
    await this.#take(id)[Symbol.asyncDispose]();
  }

  async cancelIdle(limitMs = IDLE_LIMIT_MS): Promise<void> {
    for (const [id, { sinceMs }] of this.#waiting)
      if (this.#clock.nowMs() - sinceMs >= limitMs) await this.cancel(id);
  }

  #keep(id: string, writer: BlobWriter): void {
    this.#waiting.set(id, { writer, sinceMs: this.#clock.nowMs() });
  }

  #take(id: string): BlobWriter {
    const upload = this.#waiting.get(id);
    if (upload === undefined)
      throw new InvalidArgumentError(`this manager has no upload ${id}: push the image again`);
    this.#waiting.delete(id);
    return upload.writer;
  }
}
