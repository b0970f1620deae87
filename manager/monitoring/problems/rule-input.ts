/** Gathers what the rules read. */
import { X509Certificate } from "node:crypto";

import type { Authority } from "../../../shared/model/cluster.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { ManagerReachability } from "../../consensus/membership/manager-list.js";
import type { StoreView } from "../../store/core/view.js";
import type { RuleInput } from "./core/finding.js";

export interface ManagerStatuses {
  /** Returns undefined for a worker. */
  managerStatus(nodeId: NodeId): ManagerReachability | undefined;
}

export function ruleInput(view: StoreView, managers: ManagerStatuses, nowMs: number): RuleInput {
  const absentManagers = new Map<NodeId, "locked" | "unreachable">();
  for (const { id } of view.nodes()) {
    const status = managers.managerStatus(id);
    if (status?.reachability === "unreachable")
      absentManagers.set(id, status.locked === true ? "locked" : "unreachable");
  }
  const root = view.cluster()?.authority;
  return {
    view,
    nowMs,
    absentManagers,
    ...(root?.certificatePem && { rootNotAfterMs: expiryOf(root) }),
  };
}

/** Each root certificate is parsed only once. */
const expiries = new WeakMap<Authority, number>();

function expiryOf(root: Authority): number {
  const notAfterMs =
    expiries.get(root) ?? Date.parse(new X509Certificate(root.certificatePem).validTo);
  expiries.set(root, notAfterMs);
  return notAfterMs;
}
