/** Combines the verdicts of a drill, and puts them into words. */
import { DAY_MS, HOUR_MS, MINUTE_MS, NS_PER_MS, SECOND_MS } from "../core/time.js";
import type { Finding, Judgement, StackVerdict, Verdict, Verdicts } from "../docker-api/drill.js";

const WORST_FIRST: readonly Verdict[] = ["stays-down", "returns", "unchecked", "survives"];
const UNITS = [
  [DAY_MS, "days"],
  [HOUR_MS, "h"],
  [MINUTE_MS, "min"],
] as const;
const NAMES_SHOWN = 3;

export function worstFirst(a: Judgement, b: Judgement): number {
  return WORST_FIRST.indexOf(a.Verdict) - WORST_FIRST.indexOf(b.Verdict);
}

/** The worst verdict, with the longest outage and the greatest loss. */
export function worstOf(all: readonly Judgement[]): Judgement {
  const has = (verdict: Verdict): boolean => all.some((part) => part.Verdict === verdict);
  const worst = WORST_FIRST.find(has) ?? "survives";
  if (worst !== "returns") return { Verdict: worst };
  const highest = (field: "After" | "LostWrites"): number =>
    all.reduce((max, part) => Math.max(max, part[field] ?? 0), 0);
  const isPartial = has("unchecked") || all.some((part) => part.PartlyUnchecked);
  return {
    Verdict: worst,
    After: highest("After"),
    ...(all.some((part) => part.TakesLonger) && { TakesLonger: true }),
    ...(all.some((part) => part.LostWrites !== undefined) && { LostWrites: highest("LostWrites") }),
    ...(all.some((part) => part.LosesLastWrites) && { LosesLastWrites: true }),
    ...(all.some((part) => part.LosesVolume) && { LosesVolume: true }),
    ...(isPartial && { PartlyUnchecked: true }),
  };
}

/** Judges the whole cluster and each stack. A stack without findings survives. */
export function verdictsOf(findings: readonly Finding[], stacks: readonly string[]): Verdicts {
  const byStack = new Map<string, Finding[]>(stacks.map((name) => [name, []]));
  for (const finding of findings)
    for (const name of finding.Stacks) byStack.get(name)?.push(finding);
  return {
    ...worstOf(findings),
    Stacks: [...byStack].map(([name, own]) => ({ Name: name, ...worstOf(own) })),
    Findings: findings.toSorted((a, b) => worstFirst(a, b) || a.Subject.localeCompare(b.Subject)),
  };
}

/** The worst that any one of the losses does to each stack. */
export function stackVerdicts(losses: readonly (Verdicts & { Name: string })[]): StackVerdict[] {
  const byStack = new Map<string, (Judgement & { loss: string })[]>();
  for (const { Name: loss, Stacks } of losses) {
    for (const stack of Stacks) {
      const known = byStack.get(stack.Name) ?? [];
      known.push({ ...stack, loss });
      byStack.set(stack.Name, known);
    }
  }
  return [...byStack].map(([name, all]) => {
    const worst = worstOf(all);
    const worstLosses = all.filter(({ Verdict }) => Verdict === worst.Verdict);
    return { Name: name, ...worst, Losses: worstLosses.map(({ loss }) => loss) };
  });
}

/** Whether the finding makes `skep drill` exit with 1. */
export function failsDrill({ Cause, LostWrites, Verdict }: Finding): boolean {
  return (
    Verdict === "stays-down" ||
    LostWrites !== undefined ||
    Cause === "not-replaced" ||
    Cause === "node"
  );
}

export function verdictText(judgement: Judgement): string {
  const { After = 0, LosesVolume, LostWrites, PartlyUnchecked, TakesLonger, Verdict } = judgement;
  if (Verdict !== "returns") return Verdict.replace("-", " ");
  const time = `${TakesLonger ? "more than" : "about"} ${roughDuration(After / NS_PER_MS)}`;
  const losses: string[] = [];
  if (LostWrites !== undefined) losses.push(`${roughDuration(LostWrites / NS_PER_MS)} of writes`);
  else if (judgement.LosesLastWrites) losses.push("the last seconds of writes");
  if (LosesVolume) losses.push("the content of a volume");
  const rest = PartlyUnchecked ? ", and is partly unchecked" : "";
  return `returns after ${[time, ...losses].join(" and loses ")}${rest}`;
}

export function findingText(finding: Finding): string {
  const { Reason, Subject, Verdict } = finding;
  return `${Subject} ${Verdict === "unchecked" ? "is " : ""}${verdictText(finding)}: ${Reason}`;
}

/** Rounds a duration to the largest unit of which it has at least two. */
export function roughDuration(durationMs: number): string {
  const [unitMs, unit] = UNITS.find(([ms]) => durationMs >= 2 * ms) ?? [SECOND_MS, "s"];
  return `${Math.max(1, Math.round(durationMs / unitMs))} ${unit}`;
}

export function someOf(names: readonly string[]): string {
  const more = names.length - NAMES_SHOWN;
  return more > 1 ? `${names.slice(0, NAMES_SHOWN).join(", ")} and ${more} more` : names.join(", ");
}

/** A finding without its subject. */
export type Observation = Omit<Finding, "Stacks" | "Subject">;

export function unchecked(cause: Finding["Cause"], reason: string, remedy: string): Observation {
  return { Verdict: "unchecked", Cause: cause, Reason: reason, Remedy: remedy };
}

export function staysDown(cause: Finding["Cause"], reason: string, remedy: string): Observation {
  return { Verdict: "stays-down", Cause: cause, Reason: reason, Remedy: remedy };
}

export function returnsAfter(durationMs: number): Judgement {
  return { Verdict: "returns", After: Math.round(durationMs) * NS_PER_MS };
}
