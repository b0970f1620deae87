/** What `skep status` and the dashboard both say about a cluster. */
import { inLargestUnit } from "../core/bytes.js";
import type { HostSummary, StackSummary, UsedSpace } from "../docker-api/overview.js";
import type { Problem, ProblemList, Severity } from "../docker-api/problem.js";
import { docsCommand } from "./docs-command.js";
import { someOf } from "./verdict.js";

export const UNKNOWN_HEADLINE = "The state of the cluster is unknown.";

export const NO_LEADER_REMEDY =
  "Start or unlock the missing managers, and check the network between them. " +
  "Until there is a leader, tasks keep running, but none is replaced. " +
  `If the managers are gone for good, see ${docsCommand("lost-host lost-quorum")}.`;

export const NO_REPOSITORY = `No repository is set up: see ${docsCommand("backups")}.`;

export function isSilenced({ SilencedUntil }: Problem): boolean {
  return SilencedUntil !== undefined;
}

/** Returns the worst severity of the open problems. Silenced problems do not count. */
export function worstSeverity(open: readonly Problem[]): Severity | undefined {
  const counted = open.filter((problem) => !isSilenced(problem));
  if (counted.length === 0) return undefined;
  return counted.some(({ Severity }) => Severity === "critical") ? "critical" : "warning";
}

/**
 * Counts the problems in a sentence, such as `1 critical problem and 2 warnings, apart from 1
 * silenced.`
 */
export function headline({ Open, Pending }: ProblemList): string {
  const counted = Open.filter((problem) => !isSilenced(problem));
  const critical = counted.filter(({ Severity }) => Severity === "critical").length;
  const warnings = counted.length - critical;
  const silenced = Open.length - counted.length;

  const counts: string[] = [];
  if (critical > 0) counts.push(`${critical} critical ${critical === 1 ? "problem" : "problems"}`);
  if (warnings > 0) counts.push(`${warnings} ${warnings === 1 ? "warning" : "warnings"}`);
  const others: string[] = [];
  if (silenced > 0) others.push(`${silenced} silenced`);
  if (Pending.length > 0) others.push(`${Pending.length} pending`);

  const summary = counts.join(" and ") || "No problems";
  return others.length === 0 ? `${summary}.` : `${summary}, apart from ${others.join(" and ")}.`;
}

export function usedShare(space: UsedSpace | undefined): number {
  return space === undefined || space.TotalBytes === 0 ? 0 : space.UsedBytes / space.TotalBytes;
}

/** Returns a text such as `41% of 80 GiB`. The share is rounded up, as `df` does. */
export function usedSpaceText(space: UsedSpace | undefined): string {
  if (space === undefined || space.TotalBytes === 0) return "-";
  const percent = Math.ceil((100 * space.UsedBytes) / space.TotalBytes);
  const { size, unit } = inLargestUnit(space.TotalBytes);
  return `${percent}% of ${Number(size.toFixed(size < 10 ? 1 : 0))} ${unit}`;
}

/** Hosts with the same remark share a line. */
export function hostRemarks(hosts: readonly HostSummary[]): string[] {
  const remarks = new Set(hosts.flatMap(({ Remarks }) => Remarks));
  return [...remarks].map((remark) => {
    const names = hosts.filter(({ Remarks }) => Remarks.includes(remark)).map(({ Name }) => Name);
    return `${someOf(names)}: ${remark}`;
  });
}

/** Returns a text such as `7`, `8 (deploying)` or `9 (back to 7)`. */
export function releaseText({ Release }: StackSummary): string {
  if (Release === undefined) return "-";
  const { Number: number, Outcome, RollbackOf } = Release;
  if (Outcome === "running") return `${number} (deploying)`;
  if (Outcome !== "succeeded") return `${number} (${Outcome})`;
  return RollbackOf === undefined ? String(number) : `${number} (back to ${RollbackOf})`;
}
