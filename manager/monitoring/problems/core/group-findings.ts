/** Groups findings by their root cause, because one cause is one problem. */
import type { Problem } from "../../../../shared/docker-api/problem.js";
import type { ProblemFacts } from "../../../../shared/records/problem.js";
import { type Finding, keyOf } from "./finding.js";

/** A cause is cut to 600 characters, because it may quote a task's error, which has no limit. */
const TOO_LONG = /^(.{599}).{2,}$/u;
const EFFECTS_MAX = 10;

export interface FindingGroup {
  readonly root: Finding;
  readonly effects: Finding[];
}

/**
 * @param open an open problem stays a root, because a cause that appeared later cannot explain it
 * @returns the groups by the keys of their roots
 */
export function groupFindings(
  findings: readonly Finding[],
  open: ReadonlyMap<string, ProblemFacts>,
): Map<string, FindingGroup> {
  const byKey = new Map(findings.map((finding) => [keyOf(finding), finding]));
  const causes = new Map<Finding, Finding>();
  const rootOf = (finding: Finding): Finding => {
    const cause = causes.get(finding);
    return cause === undefined ? finding : rootOf(cause);
  };
  for (const [key, finding] of byKey) {
    if (open.has(key)) continue;
    // Two findings may name each other as their cause. The later one then stays a root.
    const mayExplain = (root: Finding): boolean =>
      root !== finding && !wouldHide(open.get(keyOf(root)), finding);
    const cause = finding.causedBy
      ?.map((causeKey) => byKey.get(causeKey))
      .find((candidate) => candidate !== undefined && mayExplain(rootOf(candidate)));
    if (cause !== undefined) causes.set(finding, cause);
  }

  const groups = new Map<string, FindingGroup>();
  for (const finding of byKey.values()) {
    const root = rootOf(finding);
    const group = groups.get(keyOf(root)) ?? { root, effects: [] };
    if (finding !== root) group.effects.push(finding);
    groups.set(keyOf(root), group);
  }
  return groups;
}

/**
 * Whether grouping the finding under a silenced problem would hide a new outage. A silence covers
 * only the outages that its user knew of. A silenced warning hides nothing, because its silence
 * ends when it becomes critical.
 */
function wouldHide(cause: ProblemFacts | undefined, finding: Finding): boolean {
  if (cause?.problem.SilencedUntil === undefined || !cause.hasBeenCritical) return false;
  return isCritical(finding) && !cause.effectKeys.includes(keyOf(finding));
}

/** A problem is as severe as its worst effect. */
export function describeGroup({ effects, root }: FindingGroup): Omit<Problem, "ID" | "Since"> {
  const all = [root, ...effects];
  const worstFirst = [
    ...effects.filter(isCritical),
    ...effects.filter((effect) => !isCritical(effect)),
  ];
  const shown = worstFirst.slice(0, EFFECTS_MAX).map(causeOf);
  if (effects.length > EFFECTS_MAX) shown.push(`… and ${effects.length - EFFECTS_MAX} more`);
  return {
    Kind: root.kind,
    Subject: root.subject,
    Severity: all.some(isCritical) ? "critical" : "warning",
    Cause: causeOf(root),
    Remedy: root.remedy,
    Effects: shown,
    Stacks: [...new Set(all.flatMap(({ stacks = [] }) => stacks))].sort(),
  };
}

function isCritical({ severity }: Finding): boolean {
  return severity === "critical";
}

function causeOf({ cause }: Finding): string {
  return cause
    .replaceAll(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .replace(TOO_LONG, "$1…");
}
