/** A manual clock on which work takes time, so that code that runs in turns has to pause. */
import { ManualClock } from "../shared/ports/manual-clock.js";

const MS_PER_READING = 5;
/** What others do during a pause. */
const MS_PER_PAUSE = 100;

export class BusyClock extends ManualClock {
  #workedMs = 0;

  override nowMs(): number {
    return super.nowMs() + (this.#workedMs += MS_PER_READING);
  }

  override sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return super.sleep(delayMs + MS_PER_PAUSE, signal);
  }
}
