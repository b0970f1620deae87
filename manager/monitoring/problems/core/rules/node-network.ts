/** Finds the hosts that cannot apply their network state, or whose firewall is in the way. */
import {
  cannotApplyNetworks,
  isDown,
  nodeHostname,
  shownNetworkFault,
} from "../../../../../shared/model/node.js";
import { type CoreFinding, findingKey, type RuleInput } from "../finding.js";

/**
 * The wait is short, because the host has already tried a repair. It outlasts a firewall's reload.
 */
const OPENS_AFTER_MS = 15_000;

export function findNetworkFaults({ view }: RuleInput): CoreFinding[] {
  const findings: CoreFinding[] = [];
  for (const node of view.nodes()) {
    const fault = shownNetworkFault(node.description);
    if (fault === undefined || isDown(node)) continue;
    const name = nodeHostname(node);
    // The DNS server gets its state through a file, so a full disk can cause this fault.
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
