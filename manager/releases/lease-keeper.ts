/**
 * The leader's loop that ends the deployments whose clients no longer renew their leases. It measures
 * with its own monotonic clock, so a new leader gives each lease its full time again.
 */
import { LEASE_MS } from "../../shared/model/release.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { ControlLoop } from "../loops/control-loop.js";
import type { LeaderLoop } from "../loops/leader-loops.js";
import { findRecord, listRecords, recordChange } from "../records/core/read-records.js";
import type { StoreAccess, Transaction } from "../store/store-access.js";
import { removeParts } from "./deployment-parts.js";
import { endLease, isStarted } from "./deployments.js";

interface LeaseKeeperOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LeaseKeeper implements LeaderLoop {
  readonly name = "lease keeper";
  readonly #options: LeaseKeeperOptions;

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, logger, store } = this.#options;
    const deadlines = new Map<string, { readonly version: number; readonly dueMs: number }>();
    const check = (tx: Transaction, stack: string): void => {
      const lease = findRecord(tx.view, "deployment", stack);
      if (lease === undefined && removeParts(tx, stack)) loop.enqueue(stack);
      if (lease === undefined || isStarted(tx.view, lease)) {
        deadlines.delete(stack);
        return;
      }
      const [known, nowMs] = [deadlines.get(stack), clock.nowMs()];
      const dueMs = known?.version === lease.version ? known.dueMs : nowMs + LEASE_MS;
      deadlines.set(stack, { version: lease.version, dueMs });
      if (nowMs < dueMs) loop.enqueueAfter(stack, dueMs - nowMs);
      else if (lease.facts.onlyPrepares === true) endLease(tx, lease, { Outcome: "refused" });
      else endLease(tx, lease, { Outcome: "interrupted", Message: "its client was lost" });
    };
    const reconcile = (stack: string): Promise<void> => store.update((tx) => check(tx, stack));
    const loop = new ControlLoop<string>({ name: this.name, clock, logger, reconcile });
    const watch = store.watch(({ events }) => {
      for (const event of events) {
        const change = recordChange(event);
        if (change?.kind === "deployment") loop.enqueue(change.key);
      }
    });
    try {
      for (const { key } of listRecords(store.committed, "deployment")) loop.enqueue(key);
      await loop.run({ signal });
    } finally {
      watch.close();
    }
  }
}
