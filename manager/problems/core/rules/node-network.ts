/** A host reports that it cannot apply its network state, or that its firewall is in the way. */
import {
  cannotApplyNetworks,
  isDown,
  nodeHostname,
  shownNetworkFault,
} from "../../../../shared/model/node.js";
import { type Finding, findingKey, type RuleInput } from "../finding.js";

/** The host has already tried to repair it, and a reload of a firewall takes less. */
const OPENS_AFTER_MS = 15_000;

export function findNetworkFaults({ view }: RuleInput): Finding[] {
  const findings: Finding[] = [];
  for (const node of view.nodes()) {
    const fault = shownNetworkFault(node.description);
    if (fault === undefined || isDown(node)) continue;
    const name = nodeHostname(node);
    // The DNS server gets its state through a file.
    const mayLackSpace = cannotApplyNetworks(node) && node.description?.Disk?.Full !== undefined;
    findings.push({
      kind: "node.network",
      subject: { Type: "node", Name: name },
      severity: "critical",
      cause: `Host ${name} ${fault.Cause}`,
      remedy: fault.Remedy,
      opensAfterMs: OPENS_AFTER_MS,
      ...(mayLackSpace && { causedBy: [findingKey("node.disk", name)] }),
    });
  }
  return findings;
}
