/** A manual clock on which work takes time, so that code that runs in turns has to pause. */
import { ManualClock } from "../shared/ports/manual-clock.js";

const MS_PER_READING = 5;

export class BusyClock extends ManualClock {
  #workedMs = 0;

  override nowMs(): number {
    return super.nowMs() + (this.#workedMs += MS_PER_READING);
  }
}
