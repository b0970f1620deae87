import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, test } from "vitest";

import { HandshakeQueue, HANDSHAKES_PER_TURN } from "./handshake-queue.js";

test("a few handshakes start at once, and the others in their order in later turns", async () => {
  const queue = new HandshakeQueue();
  const all = Array.from({ length: 2 * HANDSHAKES_PER_TURN + 1 }, (_, number) => number);
  const started: number[] = [];
  for (const number of all) queue.add(() => started.push(number));
  expect(started).toHaveLength(HANDSHAKES_PER_TURN);
  await nextTurn();
  expect(started).toHaveLength(2 * HANDSHAKES_PER_TURN);
  await nextTurn();
  expect(started).toEqual(all);
});
