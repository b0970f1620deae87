/** When an order with lego may begin, and what the leader does about an open one. */
import { HOUR_MS, MINUTE_MS } from "../../../../../../shared/core/time.js";
import type { ServiceId } from "../../../../../../shared/model/ids.js";
import type { StoredRecord } from "../../../../../../shared/records/record.js";
import {
  helperState,
  type TaskContainer,
} from "../../../../../orchestration/own-services/core/helper-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord, listRecords } from "../../../../../store/records/core/read-records.js";
import type { NameState } from "../../core/attempts.js";

/**
 * Few orders run at once, because each is a container, and providers limit the rate of requests.
 */
const ORDERS_AT_ONCE = 4;
/**
 * Two orders for the same TXT record are this far apart, because the authority's resolver may have
 * cached the earlier value. lego has the same pause by default.
 */
const SAME_RECORD_PAUSE_MS = MINUTE_MS;
/** This is enough time to pull lego's image. */
const START_LIMIT_MS = 10 * MINUTE_MS;
/** With some providers, lego waits an hour for the record. */
const RUN_LIMIT_MS = 2 * HOUR_MS;

/** `*.x` and `x` have the same TXT record, which some providers replace instead of adding to it. */
export function mayBegin(view: StoreView, host: string, nowMs: number): boolean {
  const sibling = host.startsWith("*.") ? host.slice("*.".length) : `*.${host}`;
  const issued = findRecord(view, "acme-certificate", sibling);
  if (issued && Math.abs(nowMs - issued.createdAtMs) < SAME_RECORD_PAUSE_MS) return false;
  const open = listRecords(view, "dns-order");
  return open.length < ORDERS_AT_ONCE && !open.some(({ key }) => key === host || key === sibling);
}

/** @param state undefined if no route needs the name any more */
export function isOutdated(
  { facts }: StoredRecord<"dns-order">,
  state: NameState | undefined,
): boolean {
  return (
    facts.directory !== state?.directory ||
    facts.settings !== state.settings ||
    facts.account !== state.account?.uid
  );
}

export type OrderPlan =
  | { readonly kind: "wait" }
  | { readonly kind: "discard" }
  | { readonly kind: "fail"; readonly problem: string }
  | { readonly kind: "ask"; readonly container: TaskContainer };

/**
 * A container that runs is asked even if the order is outdated: only lego can remove its TXT
 * record.
 */
export function planOrder(
  view: StoreView,
  order: StoredRecord<"dns-order">,
  state: NameState | undefined,
  nowMs: number,
): OrderPlan {
  const fail = (problem: string): OrderPlan => ({ kind: "fail", problem });
  const ageMs = Math.abs(nowMs - order.createdAtMs);
  const helper = helperState(view, order.facts.serviceId as ServiceId);
  const reason = helper.status?.error ?? helper.status?.message ?? "it has no task";
  switch (helper.kind) {
    case "removed":
      return fail("the service with lego was removed");
    case "node-down":
      return fail("the node with lego is down");
    case "ended":
      return fail(`the task with lego has ended: ${reason}`);
    case "running":
      if (ageMs >= RUN_LIMIT_MS) return fail("lego did not finish within two hours");
      return { kind: "ask", container: helper.container };
    case "starting":
      if (isOutdated(order, state)) return { kind: "discard" };
      if (ageMs < START_LIMIT_MS) return { kind: "wait" };
      return fail(`lego did not start: ${reason}`);
  }
}
