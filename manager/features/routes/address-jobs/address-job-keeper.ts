/** The leader's loop that starts the runs of address jobs when the healthy routers change. */
import type { NodeId } from "../../../../shared/model/ids.js";
import type { RouterReport } from "../../../../shared/model/route-table.js";
import { isAddressJob } from "../../../../shared/model/schedule.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { Loop, LoopContext } from "../../../leader/loops/loop.js";
import { executeAction } from "../../../orchestration/orchestrator/execute-action.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import { removeRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { routersHealth } from "../core/healthy-routers.js";
import { planAddressJob } from "./core/plan-address-job.js";
import { publicRouter } from "./core/public-routers.js";
import type { HealthyRouter } from "./core/wanted-routers.js";
import { storeAddressJob } from "./store-address-job.js";

export interface AddressJobKeeperOptions extends LoopContext {
  readonly reportOf: (nodeId: NodeId) => Pick<RouterReport, "unhealthy"> | undefined;
  readonly random: Random;
}

/**
 * The keeper polls while there is a job, because neither the routers' reports nor the ends of
 * delays are events of the store.
 */
const CHECK_PERIOD_MS = 500;

export function addressJobKeeper(options: AddressJobKeeperOptions): Loop {
  const { clock, random, reportOf, store } = options;
  let healthySinceMs = new Map<string, number>();
  let hasJobs = false;

  const observeRouters = (view: StoreView): HealthyRouter[] => {
    const nowMs = clock.nowMs();
    const routers = routersHealth(view, reportOf)
      .filter(({ unhealthy }) => unhealthy === undefined)
      .map(({ node }) => publicRouter(node))
      .filter((router) => router !== undefined);
    const sinceMs = (nodeId: string): number => healthySinceMs.get(nodeId) ?? nowMs;
    healthySinceMs = new Map(routers.map(({ nodeId }) => [nodeId, sinceMs(nodeId)]));
    return routers.map((router) => ({ router, healthyForMs: nowMs - sinceMs(router.nodeId) }));
  };

  const reconcile = (tx: Transaction): void => {
    const jobs = tx.view.services().filter(({ frame }) => isAddressJob(frame));
    hasJobs = jobs.length > 0;
    for (const { key } of listRecords(tx.view, "address-job"))
      if (!jobs.some(({ id }) => id === key)) removeRecord(tx, "address-job", key);
    if (!hasJobs) return;
    const healthy = observeRouters(tx.view);
    for (const job of jobs) {
      const { actions, facts } = planAddressJob(tx.view, job, healthy, tx.atMs);
      storeAddressJob(tx, job.id, facts);
      for (const action of actions) executeAction(tx, { serviceId: job.id, action }, random);
    }
  };

  return {
    name: "address job keeper",
    wakesOn({ after, before, type }) {
      if (type === "service") return isAddressJob((after ?? before)?.frame);
      return hasJobs && type === "node" && after?.status.state !== before?.status.state;
    },
    async pass({ repeatAfter }) {
      await store.update(reconcile);
      if (hasJobs) repeatAfter(CHECK_PERIOD_MS);
    },
  };
}
