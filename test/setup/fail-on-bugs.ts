/** Runs before each test file. Its hooks are registered first, so they run after all others. */
import { afterAll, afterEach } from "vitest";

import { expectNoBugs, stopWatchingLogs } from "./bug-watch.js";

afterEach(expectNoBugs);

afterAll(() => {
  try {
    expectNoBugs();
  } finally {
    stopWatchingLogs();
  }
});
