/** The leader's loop that promotes or aborts canaries, where their settings ask for it. */
import { canaryRevision } from "../../../shared/model/canary.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { StoreAccess, Transaction } from "../../store/store-access.js";
import { TrafficTable } from "../canaries/traffic-table.js";
import { type HoldEnd, planHold } from "./core/plan-hold.js";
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
  readonly #startedMs: number;

  constructor(options: CanaryJudgeOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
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
    const { clock, random, store } = this.#options;
    if (canaryRevision(store.committed.service(serviceId)) === undefined) return;
    this.#loop.enqueueAfter(serviceId, PERIOD_MS);
    if (this.#plan(serviceId, { view: store.committed, atMs: clock.wallMs() }) === undefined)
      return;
    await store.update((tx) => {
      const end = this.#plan(serviceId, tx);
      if (end?.kind === "update-service") tx.apply(end);
      if (end?.kind === "roll-back") executeAction(tx, { serviceId, action: end }, random);
    });
  }

  #plan(
    serviceId: ServiceId,
    { atMs, view }: Pick<Transaction, "atMs" | "view">,
  ): HoldEnd | undefined {
    const service = view.service(serviceId);
    const leadsForMs = this.#options.clock.nowMs() - this.#startedMs;
    return (
      service && planHold(service, { view, atMs, leadsForMs, traffic: this.traffic.of(serviceId) })
    );
  }
}
