/** The system's clock, with a wall time that can be put forward. */
import type { Clock } from "../../shared/ports/clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";

export function skippingClock(): Clock & { skippedMs: number } {
  return {
    skippedMs: 0,
    nowMs: () => systemClock.nowMs(),
    after: (...args) => systemClock.after(...args),
    sleep: (...args) => systemClock.sleep(...args),
    wallMs() {
      return systemClock.wallMs() + this.skippedMs;
    },
  };
}
