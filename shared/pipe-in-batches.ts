/**
 * `pipe` for bodies of gigabytes. A write costs about the same whatever its size, and TLS delivers
 * 16 KiB at a time, so all that arrives in one turn of the event loop is written together.
 */
import type { Readable, Writable } from "node:stream";

/** The size of a batch, and of the data that may wait for a slow reader. */
const BATCH_BYTES = 256 * 1024;

export function pipeInBatches(from: Readable, to: Writable): void {
  const chunks: Buffer[] = [];
  let bytes = 0;
  const flush = (): void => {
    if (bytes === 0) return;
    const batch = Buffer.concat(chunks.splice(0), bytes);
    bytes = 0;
    if (to.destroyed) return;
    const isBehind = to.writableLength >= BATCH_BYTES;
    if (!to.write(batch) && isBehind) from.pause();
  };
  from.on("data", (chunk: Buffer) => {
    if (chunks.length === 0) setImmediate(flush);
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= BATCH_BYTES) flush();
  });
  to.on("drain", () => from.resume());
  // The rest is dropped: a client that is still sending would not read the answer to its failed upload.
  to.once("close", () => from.resume());
  from.once("end", () => {
    flush();
    to.end();
  });
}
