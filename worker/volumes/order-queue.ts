/** Lets one order at a time work on a copy. A new one ends the earlier ones, which a former leader may have left. */
import { childController } from "../../shared/async/signals.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";

interface RunningOrder {
  readonly keys: readonly string[];
  readonly controller: AbortController;
  readonly ended: Promise<void>;
}

export class OrderQueue {
  readonly #running = new Set<RunningOrder>();

  async run(
    keys: readonly string[],
    work: (signal: AbortSignal) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    const earlier = [...this.#running].filter((order) =>
      order.keys.some((key) => keys.includes(key)),
    );
    for (const order of earlier)
      order.controller.abort(
        new UnavailableError("a later order for the volume replaced this one"),
      );
    using controller = childController(signal);
    const ended = Promise.allSettled(earlier.map((order) => order.ended)).then(() =>
      work(controller.signal),
    );
    const order = { keys, controller, ended };
    this.#running.add(order);
    await ended.finally(() => this.#running.delete(order));
  }
}
