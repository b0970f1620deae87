/**
 * The leader's loop that calls the outside monitor every minute, unless a critical problem is open.
 */
import { MONITOR_KEY } from "../../../shared/records/monitor.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import { openProblems } from "../../monitoring/problems/core/read-problems.js";
import { findRecord, recordChange } from "../../store/records/core/read-records.js";
import { updateRecord } from "../../store/records/write-records.js";
import {
  type CallResult,
  changedStatus,
  FIRST_CALL_MS,
  intervalAfterMs,
  withholdingReason,
} from "./core/plan-call.js";
import { ping } from "./ping.js";

export interface MonitorCallerOptions extends LoopContext {
  /** Resolves once a quorum has confirmed the leader. It writes nothing. */
  readonly confirmQuorum: (signal: AbortSignal) => Promise<unknown>;
}

type Monitor = StoredRecord<"monitor">;

/** When the monitor with this `uid` is due. A new URL gets a new `uid`, so it is called at once. */
interface NextCall {
  readonly uid: string;
  readonly dueMs: number;
}

export function monitorCaller(options: MonitorCallerOptions): Loop {
  const { clock, confirmQuorum, store } = options;
  let nextCall = firstCallOfTerm(options);
  return {
    name: "outside monitor",
    wakesOn(event) {
      const kind = recordChange(event)?.kind;
      return kind === "monitor" || kind === "problem";
    },
    async pass({ repeat, repeatAfter, signal }) {
      const monitor = findRecord(store.committed, "monitor", MONITOR_KEY);
      if (monitor === undefined) return;
      const reason = withholdingReason(openProblems(store.committed, clock.wallMs()));
      if (reason !== undefined) {
        nextCall = undefined;
        await storeResult(options, monitor, { State: "withheld", Message: reason });
        return;
      }
      const waitMs = nextCall?.uid === monitor.uid ? nextCall.dueMs - clock.nowMs() : 0;
      if (waitMs > 0) {
        repeatAfter(waitMs);
        return;
      }
      // A leader that was paused or cut off does not know yet that it has lost its quorum.
      await confirmQuorum(signal);
      const beganMs = clock.nowMs();
      const outcome = await ping(monitor, clock, signal);
      if (signal.aborted) return;
      nextCall = { uid: monitor.uid, dueMs: beganMs + intervalAfterMs(outcome) };
      const state = outcome.kind === "delivered" ? "delivered" : "failed";
      await storeResult(options, monitor, { State: state, Message: outcome.message });
      repeat();
    },
  };
}

function firstCallOfTerm({ clock, store }: LoopContext): NextCall | undefined {
  const monitor = findRecord(store.committed, "monitor", MONITOR_KEY);
  // `skep monitor set` is waiting for the first call of a pending monitor.
  if (monitor === undefined || monitor.facts.status.State === "pending") return undefined;
  return { uid: monitor.uid, dueMs: clock.nowMs() + FIRST_CALL_MS };
}

async function storeResult(
  { clock, logger, store }: LoopContext,
  monitor: Monitor,
  result: CallResult,
): Promise<void> {
  const status = changedStatus(monitor.facts.status, result, clock.wallMs());
  if (status === undefined) return;
  if (status.State === "failed")
    logger.warn({ problem: status.Message }, "a call of the outside monitor failed");
  await store.update((tx) => updateRecord(tx, monitor, { status }));
}
