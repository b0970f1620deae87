import { expect, test } from "vitest";

import { whenAborted } from "../../../shared/async/signals.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { LeaderLoops } from "./leader-loops.js";

test("the loops start once their term is prepared, and not if it ends meanwhile", async () => {
  const clock = new ManualClock();
  const seen: unknown[] = [];
  const loops = new LeaderLoops({
    prepare: (signal) => clock.sleep(100, signal),
    loops: () => [
      {
        name: "loop",
        run: ({ signal }) => {
          seen.push(clock.nowMs());
          return whenAborted(signal);
        },
      },
    ],
    context: { store: createMemoryStore({ clock }).store, clock, logger: testLogger },
    onFailed: (error) => seen.push(error),
  });
  for (const term of [1, 2]) {
    loops.leadershipChanged({ kind: "leader", term });
    await clock.advance(60);
  }
  await clock.advance(100);
  await loops.close();
  expect(seen).toEqual([160]);
});
