/** Gathers what the rules read. */
import type { NodeId } from "../../shared/model/ids.js";
import type { ManagerReachability } from "../consensus/membership/manager-list.js";
import type { StoreView } from "../store/core/view.js";
import type { CertificateInput } from "./core/certificate-input.js";
import type { RuleInput } from "./core/finding.js";
import { readCertificates } from "./read-certificates.js";

export interface ManagerStatuses {
  /** Returns undefined for a worker. */
  managerStatus(nodeId: NodeId): ManagerReachability | undefined;
}

export function ruleInput(
  view: StoreView,
  managers: ManagerStatuses,
  nowMs: number,
): RuleInput & CertificateInput {
  const absentManagers = new Map<NodeId, "locked" | "unreachable">();
  for (const { id } of view.nodes()) {
    const status = managers.managerStatus(id);
    if (status?.reachability === "unreachable")
      absentManagers.set(id, status.locked === true ? "locked" : "unreachable");
  }
  return { view, nowMs, absentManagers, certificates: readCertificates(view, nowMs) };
}
