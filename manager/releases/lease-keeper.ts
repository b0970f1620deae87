/** The leader's loop that observes the leases of deployments, and ends a deployment whose lease has expired. */
import {
  DEPLOYMENT_LEASE,
  leaseRemainingMs,
  observeLease,
  type SeenRenewal,
} from "../../shared/model/lease.js";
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
    const seenByStack = new Map<string, SeenRenewal>();
    const check = (tx: Transaction, stack: string): void => {
      const lease = findRecord(tx.view, "deployment", stack);
      if (lease === undefined && removeParts(tx, stack)) loop.enqueue(stack);
      if (lease === undefined || isStarted(tx.view, lease)) {
        seenByStack.delete(stack);
        return;
      }
      const nowMs = clock.nowMs();
      // The count of renewals would not tell this lease from the stack's previous one.
      const seen = observeLease(seenByStack.get(stack), lease.version, nowMs);
      seenByStack.set(stack, seen);
      const remainingMs = leaseRemainingMs(DEPLOYMENT_LEASE, seen, nowMs);
      if (remainingMs > 0) loop.enqueueAfter(stack, remainingMs);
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
