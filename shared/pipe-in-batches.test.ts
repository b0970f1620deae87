import { once } from "node:events";
import { PassThrough, Readable, Writable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { expect, test } from "vitest";

import { waitFor } from "../test/setup/wait-for.js";
import { pipeInBatches } from "./pipe-in-batches.js";

test("a small piece does not wait for more", async () => {
  const [from, to] = [new PassThrough(), new PassThrough()];
  pipeInBatches(from, to);
  from.write("one event");
  await waitFor(() => expect(String(to.read())).toBe("one event"));
});

test("a reader that waits holds the source back, and then gets everything in order", async () => {
  const chunks = Array.from({ length: 1_000 }, (_, index) => Buffer.alloc(10_000, index));
  const [from, to] = [Readable.from(chunks), new PassThrough()];
  pipeInBatches(from, to);
  await waitFor(() => expect(from.isPaused()).toBe(true));
  expect(to.writableLength).toBeLessThan(1_000_000);
  expect((await buffer(to)).equals(Buffer.concat(chunks))).toBe(true);
});

test("a source that waits for its reader goes on when that closes", async () => {
  const from = Readable.from(Array.from({ length: 10 }, () => Buffer.alloc(300_000)));
  const to = new Writable({ write: () => undefined });
  pipeInBatches(from, to);
  await once(from, "pause");
  to.destroy();
  await once(from, "end");
  expect(from.readableEnded).toBe(true);
});
