/** Waiting in unit tests. Vitest's own limit is one second, which a busy machine exceeds. */
import { vi } from "vitest";

import { patienceMs } from "./patience.js";

/** Repeats `check` until it does not throw, and returns its result. */
export function waitFor<T>(check: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(check, { timeout: patienceMs(30_000), interval: 10 });
}
