/** The leader's loop that observes the leases of deployments, and ends a deployment whose lease has expired. */
import {
  DEPLOYMENT_LEASE,
  leaseRemainingMs,
  observeLease,
  type SeenRenewal,
} from "../../../../shared/model/lease.js";
import type { KeyedLoop, LoopContext } from "../../../leader/loops/loop.js";
import { WorkQueue } from "../../../leader/loops/work-queue.js";
import { findRecord, listRecords, recordChange } from "../../../store/records/core/read-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { removeParts } from "./deployment-parts.js";
import { endLease, isStarted } from "./deployments.js";

export function leaseKeeper({ clock, store }: LoopContext): KeyedLoop {
  const queue = new WorkQueue<string>(clock);
  const seenByStack = new Map<string, SeenRenewal>();
  const check = (tx: Transaction, stack: string): void => {
    const lease = findRecord(tx.view, "deployment", stack);
    if (lease === undefined && removeParts(tx, stack)) queue.enqueue(stack);
    if (lease === undefined || isStarted(tx.view, lease)) {
      seenByStack.delete(stack);
      return;
    }
    const nowMs = clock.nowMs();
    // The count of renewals would not tell this lease from the stack's previous one.
    const seen = observeLease(seenByStack.get(stack), lease.version, nowMs);
    seenByStack.set(stack, seen);
    const remainingMs = leaseRemainingMs(DEPLOYMENT_LEASE, seen, nowMs);
    if (remainingMs > 0) queue.enqueueAfter(stack, remainingMs);
    else if (lease.facts.onlyPrepares === true) endLease(tx, lease, { Outcome: "refused" });
    else endLease(tx, lease, { Outcome: "interrupted", Message: "its client was lost" });
  };
  return {
    name: "lease keeper",
    queue,
    start() {
      for (const { key } of listRecords(store.committed, "deployment")) queue.enqueue(key);
    },
    observe(events) {
      for (const event of events) {
        const change = recordChange(event);
        if (change?.kind === "deployment") queue.enqueue(change.key);
      }
    },
    pass: (stack) => store.update((tx) => check(tx, stack)),
  };
}
