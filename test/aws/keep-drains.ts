/** Runs the leader's loop for drains and handovers until the end of the test. */
import { onTestFinished } from "vitest";

import { drainKeeper } from "../../manager/features/drain/drains.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import type { StoreAccess } from "../../manager/store/store-access.js";
import { seededRandom } from "../../shared/ports/random.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { testLogger } from "../setup/bug-watch.js";
import { checkAllWrites } from "../setup/check-writes.js";

export function keepDrains(store: StoreAccess): void {
  const term = new AbortController();
  onTestFinished(() => term.abort());
  const options = { store, clock: systemClock, logger: testLogger, random: seededRandom("drains") };
  void runLoops([drainKeeper({ ...options, checkWrites: checkAllWrites })], options, term.signal);
}
