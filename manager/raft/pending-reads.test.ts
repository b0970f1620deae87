import { expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { PendingReads } from "./pending-reads.js";

test("a read does not use the answer to a request that was sent before it", async () => {
  const reads = new PendingReads({ clock: new ManualClock(), prefix: "a", ask: () => undefined });
  const { signal } = new AbortController();
  const both = Promise.all([reads.read(signal), reads.read(signal)]);
  reads.answered({ request: "a.1", index: 3 }, 3);
  reads.answered({ request: "a.2", index: 5 }, 5);
  expect(await both).toEqual([3, 5]);
});
