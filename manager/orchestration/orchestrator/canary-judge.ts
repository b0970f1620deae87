/** The leader's loop that promotes or aborts canaries, where their settings ask for it. */
import { canaryRevision } from "../../../shared/model/canary.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { Random } from "../../../shared/ports/random.js";
import type { KeyedLoop, LoopContext } from "../../leader/loops/loop.js";
import { WorkQueue } from "../../leader/loops/work-queue.js";
import type { Transaction } from "../../store/store-access.js";
import { TrafficTable } from "../canaries/traffic-table.js";
import { type HoldEnd, planHold } from "./core/plan-hold.js";
import { executeAction } from "./execute-action.js";

interface CanaryJudgeOptions extends LoopContext {
  readonly random: Random;
}

/** The routers report about this often. */
const PERIOD_MS = 1_000;

export class CanaryJudge implements KeyedLoop<ServiceId> {
  readonly name = "canary judge";
  readonly queue: WorkQueue<ServiceId>;
  readonly traffic: TrafficTable;
  readonly #options: CanaryJudgeOptions;
  readonly #startedMs: number;

  constructor(options: CanaryJudgeOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
    this.traffic = new TrafficTable(options.clock);
    this.queue = new WorkQueue(options.clock);
  }

  start(): void {
    for (const service of this.#options.store.committed.services())
      if (canaryRevision(service) !== undefined) this.queue.enqueue(service.id);
  }

  serviceChanged(before: Service | undefined, after: Service | undefined): void {
    const id = (after ?? before)?.id;
    if (id === undefined || canaryRevision(before) === canaryRevision(after)) return;
    this.traffic.forget(id);
    this.queue.enqueue(id);
  }

  async pass(serviceId: ServiceId): Promise<void> {
    const { clock, random, store } = this.#options;
    if (canaryRevision(store.committed.service(serviceId)) === undefined) return;
    this.queue.enqueueAfter(serviceId, PERIOD_MS);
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
