/** Waits for a change of the committed state, for a limited time. */
import type { Clock } from "../../shared/ports/clock.js";
import type { StoreEvent } from "./core/change.js";
import type { StoreView } from "./core/view.js";
import type { StoreReader, StoreWatcher } from "./store-access.js";

export interface WaitOptions {
  /** The type of the objects that the condition depends on. */
  readonly type: StoreEvent["type"];
  readonly clock: Clock;
  readonly timeoutMs: number;
}

/** Resolves once `condition` holds for the committed state, or after the timeout. */
export function waitForState(
  store: StoreReader & StoreWatcher,
  condition: (view: StoreView) => boolean,
  { clock, timeoutMs, type }: WaitOptions,
): Promise<void> {
  if (condition(store.committed)) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      watch.close();
      resolve();
    };
    const timer = clock.after(timeoutMs, end);
    const watch = store.watch(({ events }) => {
      if (events.some((event) => event.type === type) && condition(store.committed)) end();
    });
  });
}
