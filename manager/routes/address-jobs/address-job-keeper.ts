/** The leader's loop that starts the runs of address jobs when the healthy routers change. */
import type { NodeId } from "../../../shared/model/ids.js";
import type { RouterReport } from "../../../shared/model/route-table.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import { executeAction } from "../../orchestration/orchestrator/execute-action.js";
import { listRecords } from "../../records/core/read-records.js";
import { removeRecord } from "../../records/write-records.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess, Transaction } from "../../store/store-access.js";
import { routersHealth } from "../core/healthy-routers.js";
import { planAddressJob } from "./core/plan-address-job.js";
import { publicRouter } from "./core/public-routers.js";
import type { HealthyRouter } from "./core/wanted-routers.js";
import { storeAddressJob } from "./store-address-job.js";

export interface AddressJobKeeperOptions {
  readonly store: StoreAccess;
  readonly reportOf: (nodeId: NodeId) => Pick<RouterReport, "unhealthy"> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * The keeper polls while there is a job, because neither the routers' reports nor the ends of
 * delays are events of the store.
 */
const CHECK_PERIOD_MS = 500;

export class AddressJobKeeper implements LeaderLoop {
  readonly name = "address job keeper";
  readonly #options: AddressJobKeeperOptions;
  #healthySinceMs = new Map<string, number>();
  #hasJobs = false;

  constructor(options: AddressJobKeeperOptions) {
    this.#options = options;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, logger, store } = this.#options;
    const reconcile = async (): Promise<void> => {
      await store.update((tx) => this.#reconcile(tx));
      if (this.#hasJobs) loop.enqueueAfter("jobs", CHECK_PERIOD_MS);
    };
    const loop = new ControlLoop<"jobs">({ name: this.name, clock, logger, reconcile });
    const watch = store.watch(({ events }) => {
      if (events.some((event) => this.#isUrgent(event))) loop.enqueue("jobs");
    });
    try {
      loop.enqueue("jobs");
      await loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  #isUrgent({ after, before, type }: StoreEvent): boolean {
    if (type === "service") return isAddressJob((after ?? before)?.frame);
    return this.#hasJobs && type === "node" && after?.status.state !== before?.status.state;
  }

  #reconcile(tx: Transaction): void {
    const jobs = tx.view.services().filter(({ frame }) => isAddressJob(frame));
    this.#hasJobs = jobs.length > 0;
    for (const { key } of listRecords(tx.view, "address-job"))
      if (!jobs.some(({ id }) => id === key)) removeRecord(tx, "address-job", key);
    if (!this.#hasJobs) return;
    const healthy = this.#observeRouters(tx.view);
    for (const job of jobs) {
      const { actions, facts } = planAddressJob(tx.view, job, healthy, tx.atMs);
      storeAddressJob(tx, job.id, facts);
      for (const action of actions)
        executeAction(tx, { serviceId: job.id, action }, this.#options.random);
    }
  }

  #observeRouters(view: StoreView): HealthyRouter[] {
    const nowMs = this.#options.clock.nowMs();
    const routers = routersHealth(view, this.#options.reportOf)
      .filter(({ unhealthy }) => unhealthy === undefined)
      .map(({ node }) => publicRouter(node))
      .filter((router) => router !== undefined);
    const sinceMs = (nodeId: string): number => this.#healthySinceMs.get(nodeId) ?? nowMs;
    this.#healthySinceMs = new Map(routers.map(({ nodeId }) => [nodeId, sinceMs(nodeId)]));
    return routers.map((router) => ({ router, healthyForMs: nowMs - sinceMs(router.nodeId) }));
  }
}
