/** Decides which problems open, change, close, and leave the history. */
import { backOffMs } from "../../../../shared/core/back-off.js";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import type { Problem } from "../../../../shared/docker-api/problem.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { canonicalText, formatHash, stableHash } from "../../../../shared/model/stable-hash.js";
import type { ProblemFacts } from "../../../../shared/records/problem.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import { type Damping, DAMPING_MS } from "./damping.js";
import { keyOf } from "./finding.js";
import { describeGroup, type FindingGroup } from "./group-findings.js";
import {
  closedAtMs,
  compareProblems,
  isSilencedAt,
  problemKey,
  withoutSilence,
} from "./read-problems.js";

const HISTORY_MS = 30 * DAY_MS;
/** The number of closed problems is limited, because every manager has them in memory. */
const CLOSED_MAX = 1_000;
/** This limits the size of one command. Further changes follow in the next rounds. */
const CHANGES_MAX = 50;
/**
 * A problem that keeps returning stays open for up to this time, so that it is reported less often.
 */
const FLAPPING_LIMIT_MS = 15 * MINUTE_MS;
/** New texts are stored at most this often: they may change with every restart of a task. */
const REWORDED_AFTER_MS = MINUTE_MS;
const ID_LENGTH = 12;

type ProblemRecord = StoredRecord<"problem">;

export interface PlanningInput {
  readonly records: readonly ProblemRecord[];
  readonly silences: readonly StoredRecord<"silence">[];
  readonly groups: ReadonlyMap<string, FindingGroup>;
  readonly damping: Damping;
  /** Wall clock. */
  readonly nowMs: number;
}

export type ProblemChange =
  | Opening
  | { readonly kind: "update"; readonly record: ProblemRecord; readonly facts: ProblemFacts }
  | { readonly kind: "forget"; readonly record: StoredRecord<"problem" | "silence"> };

interface Opening {
  readonly kind: "open";
  readonly facts: ProblemFacts;
  readonly failedTaskId: TaskId | undefined;
}

export function planProblems(input: PlanningInput): ProblemChange[] {
  const { damping, groups, nowMs, records, silences } = input;
  const open = records.filter(isOpen);
  const closed = records
    .filter((record) => !isOpen(record))
    .sort((a, b) => closedAtMs(b.facts.problem) - closedAtMs(a.facts.problem));
  const byKey = openByKey(open);

  const changes: ProblemChange[] = [...groups.values()]
    .filter(({ root }) => !byKey.has(keyOf(root)) && damping.mayOpen(root))
    .map((group) => planOpening(input, withLastingEffects(group, damping), closed))
    .sort((a, b) => compareProblems(a.facts.problem, b.facts.problem));
  for (const record of open) {
    const facts = nextFacts(input, record);
    if (canonicalText(facts) !== canonicalText(record.facts))
      changes.push({ kind: "update", record, facts });
  }
  for (const [index, record] of closed.entries())
    if (index >= CLOSED_MAX || nowMs - closedAtMs(record.facts.problem) > HISTORY_MS)
      changes.push({ kind: "forget", record });
  for (const record of silences)
    if (Date.parse(record.facts.until) <= nowMs) changes.push({ kind: "forget", record });
  return changes.slice(0, CHANGES_MAX);
}

export function isOpen({ facts }: ProblemRecord): boolean {
  return facts.problem.ClosedAt === undefined;
}

/** The open problems, by the keys of their findings. */
export function openByKey(records: readonly ProblemRecord[]): Map<string, ProblemFacts> {
  return new Map(records.filter(isOpen).map(({ facts }) => [problemKey(facts.problem), facts]));
}

function planOpening(
  input: PlanningInput,
  group: FindingGroup,
  closed: readonly ProblemRecord[],
): Opening {
  const { damping, nowMs } = input;
  const key = keyOf(group.root);
  const earlier = closed
    .map(({ facts }) => facts)
    .filter(({ problem }) => problemKey(problem) === key);
  const problem: Problem = {
    ID: formatHash(stableHash([key, nowMs])).slice(0, ID_LENGTH),
    Since: new Date(nowMs - damping.ageMs(key)).toISOString(),
    ...describeGroup(group),
  };
  const { closesAfterMs: firstMs = DAMPING_MS, failedTaskId } = group.root;
  const recurrences = earlier.filter((facts) => nowMs - closedAtMs(facts.problem) < HOUR_MS).length;
  const limitMs = Math.max(firstMs, FLAPPING_LIMIT_MS);
  const returned = earlier[0] === undefined ? problem : withSilenceOf(earlier[0], problem, nowMs);
  const facts = {
    problem: withAdvanceSilence(input, returned),
    effectKeys: group.effects.map(keyOf),
    closesAfterMs: backOffMs({ firstMs, limitMs }, recurrences + 1),
    hasBeenCritical: problem.Severity === "critical",
  };
  return { kind: "open", facts, failedTaskId };
}

function nextFacts({ damping, groups, nowMs }: PlanningInput, record: ProblemRecord): ProblemFacts {
  const { facts } = record;
  const key = problemKey(facts.problem);
  const found = groups.get(key);
  if (found === undefined) {
    if (damping.absentForMs(key) < facts.closesAfterMs) return facts;
    // The history shows how bad the problem was.
    const severity = facts.hasBeenCritical ? "critical" : "warning";
    const problem: Problem = {
      ...facts.problem,
      Severity: severity,
      ClosedAt: new Date(nowMs).toISOString(),
    };
    return { ...facts, problem, effectKeys: [] };
  }

  const group = withLastingEffects(found, damping);
  const problem = withSilenceOf(facts, { ...facts.problem, ...describeGroup(group) }, nowMs);
  const isUrgent =
    problem.Severity !== facts.problem.Severity ||
    problem.SilencedUntil !== facts.problem.SilencedUntil ||
    group.effects.length > facts.effectKeys.length;
  if (!isUrgent && nowMs - record.updatedAtMs < REWORDED_AFTER_MS) return facts;
  return {
    ...facts,
    problem,
    effectKeys: group.effects.map(keyOf),
    hasBeenCritical: facts.hasBeenCritical || problem.Severity === "critical",
  };
}

/** A silence also covers the return of its problem. It ends when a warning becomes critical. */
function withSilenceOf(former: ProblemFacts, problem: Problem, nowMs: number): Problem {
  const { SilencedUntil } = former.problem;
  const escalates = problem.Severity === "critical" && !former.hasBeenCritical;
  if (SilencedUntil === undefined || escalates || !isSilencedAt(former.problem, nowMs))
    return withoutSilence(problem);
  return { ...problem, SilencedUntil };
}

/** A silence in advance covers only warnings, because its user knew of no outage. */
function withAdvanceSilence({ nowMs, silences }: PlanningInput, problem: Problem): Problem {
  const until = silences.find(({ key }) => key === problem.Subject.Name)?.facts.until;
  if (until === undefined || Date.parse(until) <= nowMs) return problem;
  return problem.Severity === "critical" ? problem : { ...problem, SilencedUntil: until };
}

function withLastingEffects({ effects, root }: FindingGroup, damping: Damping): FindingGroup {
  return { root, effects: effects.filter((effect) => damping.hasLasted(effect)) };
}
