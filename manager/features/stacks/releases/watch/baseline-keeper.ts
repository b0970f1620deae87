/** The leader's loop that stores the errors with which the next release of each stack is compared. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import { OPERATIONS_FORMAT } from "../../../../../shared/docker-api/operation.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import type { Loop, LoopContext } from "../../../../leader/loops/loop.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import { createRecord, removeRecord } from "../../../../store/records/write-records.js";
import type { RecentTraffic } from "../../../routes/traffic/recent-traffic.js";
import { planBaseline, stacksWithErrors, storedRoutes } from "./core/baseline.js";

/** The routers' counts get a new period this often. */
const PERIOD_MS = 5 * SECOND_MS;
const KIND = "release-baseline";

export interface BaselineKeeperOptions extends LoopContext {
  readonly traffic: () => Pick<RecentTraffic, "periods" | "seconds"> | undefined;
}

export function baselineKeeper(options: BaselineKeeperOptions): Loop {
  return {
    name: "baselines of releases",
    periodMs: PERIOD_MS,
    pass: () => storeBaselines(options),
  };
}

async function storeBaselines(options: BaselineKeeperOptions): Promise<void> {
  const { clock, store } = options;
  const periods = options.traffic()?.periods ?? [];
  const traffic = { periods, nowMs: clock.nowMs(), atMs: clock.wallMs() };
  for (const stack of stacksWithErrors(store.committed, traffic)) {
    if (!isReadableByManagers(store.committed, OPERATIONS_FORMAT)) return;
    const routes = planBaseline(store.committed, stack, traffic);
    if (canonicalText(routes) === canonicalText(storedRoutes(store.committed, stack))) continue;
    // These counts are older than any deployment that begins meanwhile.
    await store.update((tx) => {
      if (routes.length === 0) removeRecord(tx, KIND, stack);
      else createRecord(tx, { kind: KIND, key: stack, facts: { routes } });
    });
  }
}
