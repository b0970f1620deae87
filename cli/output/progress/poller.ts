/** Timing of a progress display: polls often after a change, and more rarely while nothing changes. */
import type { CommandContext } from "../../context.js";

const INTERVAL_MIN_MS = 100;
const INTERVAL_MAX_MS = 1000;
const INTERVAL_GROWTH = 1.5;

export class Poller {
  readonly #context: Pick<CommandContext, "clock" | "interrupted">;
  #intervalMs = INTERVAL_MIN_MS;

  constructor(context: Pick<CommandContext, "clock" | "interrupted">) {
    this.#context = context;
  }

  /** Call once per observation that was displayed. */
  adjustInterval({ hasChanged }: { readonly hasChanged: boolean }): void {
    if (hasChanged) this.#intervalMs = INTERVAL_MIN_MS;
    else this.backOff();
  }

  /** Makes the next wait longer. */
  backOff(): void {
    this.#intervalMs = Math.min(INTERVAL_MAX_MS, this.#intervalMs * INTERVAL_GROWTH);
  }

  /** @param untilMs when the display changes next without a change in the cluster */
  async wait(untilMs = Infinity): Promise<void> {
    const { clock, interrupted } = this.#context;
    const waitMs = Math.min(this.#intervalMs, untilMs - clock.nowMs());
    await clock.sleep(Math.max(0, waitMs), interrupted);
  }
}
