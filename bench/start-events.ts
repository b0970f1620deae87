/** Start times of containers from the engine's event stream. */
import { createInterface } from "node:readline";

import { NS_PER_MS } from "../shared/core/time.js";
import type { EngineCalls } from "./engine-calls.js";

/** Label whose value is the id of a benchmark run. */
export const RUN_LABEL = "bench.run";

interface StartEvent {
  readonly timeNano: number;
  readonly Actor: { readonly Attributes: Readonly<Record<string, string>> };
}

interface PendingRun {
  left: number;
  readonly resolve: (lastAtMs: number) => void;
}

export class StartEvents {
  readonly #pending = new Map<string, PendingRun>();
  readonly #close: () => void;

  static async open(engine: EngineCalls): Promise<StartEvents> {
    const filters = { type: ["container"], event: ["start"], label: [RUN_LABEL] };
    const query = new URLSearchParams({ filters: JSON.stringify(filters) });
    const stream = await engine.open("GET", `/events?${query.toString()}`);
    const events = new StartEvents(() => stream.destroy());
    createInterface(stream).on("line", (line) => {
      events.#onStart(JSON.parse(line) as StartEvent);
    });
    return events;
  }

  private constructor(close: () => void) {
    this.#close = close;
  }

  /**
   * Resolves with the start time of the run's last container (wall clock, ms). Call it before the
   * first is created.
   */
  waitForLast(count: number, run: string): Promise<number> {
    return new Promise((resolve) => this.#pending.set(run, { left: count, resolve }));
  }

  close(): void {
    this.#close();
  }

  #onStart({ timeNano, Actor }: StartEvent): void {
    const run = Actor.Attributes[RUN_LABEL] ?? "";
    const pending = this.#pending.get(run);
    if (pending === undefined) return;
    pending.left--;
    if (pending.left > 0) return;
    this.#pending.delete(run);
    pending.resolve(timeNano / NS_PER_MS);
  }
}
