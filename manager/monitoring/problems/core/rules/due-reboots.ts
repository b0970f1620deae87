/** Finds the hosts that still run a kernel or libraries which an upgrade has replaced. */
import { DAY_MS } from "../../../../../shared/core/time.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { CoreFinding, RuleInput } from "../finding.js";
import { nodeArguments } from "./node-arguments.js";

/** A cluster that is rebooted once a week has no problem. */
const OVERDUE_AFTER_MS = 7 * DAY_MS;

export function findDueReboots({ nowMs, view }: Pick<RuleInput, "nowMs" | "view">): CoreFinding[] {
  const overdue = view
    .nodes()
    .filter((node) => node.status.state !== "down")
    .filter((node) => nowMs - Date.parse(dueSince(node)) >= OVERDUE_AFTER_MS);
  if (overdue.length === 0) return [];
  const argumentOf = nodeArguments(view);
  return overdue.map((node) => ({
    kind: "node.reboot",
    subject: { Type: "node", Name: nodeHostname(node) },
    severity: "warning",
    cause: `Host ${nodeHostname(node)} has needed a reboot since ${dueSince(node).slice(0, "YYYY-MM-DD".length)}, to apply upgrades of its packages`,
    remedy: `Run \`skep cluster reboot ${argumentOf(node)}\` on the machine from which you set up the cluster. If you set it up by hand, follow ${docsCommand("maintenance work-on-one-host")}.`,
  }));
}

function dueSince(node: Node): string {
  return node.description?.RebootDueSince ?? "";
}
