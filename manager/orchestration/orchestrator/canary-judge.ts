/** Aborts the canaries that answer with too many errors. It never promotes any. */
import { canaryRevision } from "../../../shared/model/canary.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { StoreAccess } from "../../store/store-access.js";
import { byCountedRevision } from "../canaries/core/sum-traffic.js";
import { judgeCanaries } from "../canaries/core/verdict.js";
import { TrafficTable } from "../canaries/traffic-table.js";
import type { Action } from "./core/action.js";
import { executeAction } from "./execute-action.js";

interface CanaryJudgeOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The routers report about this often. */
const PERIOD_MS = 1_000;

export class CanaryJudge {
  readonly traffic: TrafficTable;
  readonly #options: CanaryJudgeOptions;
  readonly #loop: ControlLoop<ServiceId>;

  constructor(options: CanaryJudgeOptions) {
    this.#options = options;
    this.traffic = new TrafficTable(options.clock);
    this.#loop = new ControlLoop({
      ...options,
      name: "canaries",
      reconcile: (serviceId) => this.#judge(serviceId),
    });
  }

  run(options: { readonly signal: AbortSignal }): Promise<void> {
    for (const service of this.#options.store.committed.services())
      if (canaryRevision(service) !== undefined) this.#loop.enqueue(service.id);
    return this.#loop.run(options);
  }

  serviceChanged(before: Service | undefined, after: Service | undefined): void {
    const id = (after ?? before)?.id;
    if (id === undefined || canaryRevision(before) === canaryRevision(after)) return;
    this.traffic.forget(id);
    this.#loop.enqueue(id);
  }

  async #judge(serviceId: ServiceId): Promise<void> {
    const { random, store } = this.#options;
    const service = store.committed.service(serviceId);
    if (service?.update?.canaryFrom === undefined) return;
    this.#loop.enqueueAfter(serviceId, PERIOD_MS);
    const traffic = byCountedRevision(store.committed, service, this.traffic.of(serviceId));
    const { kind, reason } = judgeCanaries(service, traffic);
    if (kind !== "failing") return;
    const { startedAtMs } = service.update;
    const action: Action = {
      kind: "roll-back",
      basis: service.version,
      update: {
        state: "rollback_started",
        cause: "canary-errors",
        message: `canaries aborted: ${reason}`,
        startedAtMs,
      },
    };
    await store.update((tx) => executeAction(tx, { serviceId, action }, random));
  }
}
