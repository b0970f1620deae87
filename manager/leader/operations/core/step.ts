/** What the planner of an operation reads, and the steps that it answers with. */
import { formatDuration } from "../../../../shared/core/format-duration.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { LogFields } from "../../../../shared/ports/logger.js";
import type { StoreView } from "../../../store/core/view.js";

export type Step<Writes, Effect = never> = ChangeStep<Writes> | EffectStep<Effect> | WaitStep;

/** The writes of one transaction. A named change has a result once it is committed or refused. */
export type ChangeStep<Writes> = { readonly kind: "change"; readonly name?: string } & Writes;

interface LastingStep {
  /** The step goes on for as long as the planner answers with this name. */
  readonly name: string;
  /** What users see while the step lasts. */
  readonly text?: string | undefined;
  readonly wakeInMs?: number;
}

export interface EffectStep<Effect> extends LastingStep {
  readonly kind: "effect";
  readonly effect: Effect;
}

export interface WaitStep extends LastingStep {
  readonly kind: "wait";
}

export interface StepError {
  readonly message: string;
  /** The other side was unreachable, or the effect was aborted. */
  readonly isUnavailable: boolean;
  /** The step was a change, and nothing of it was written. */
  readonly isRefusal?: boolean;
  /** What the effect has thrown. */
  readonly cause?: unknown;
}

/** What an effect has returned, or why a step has failed. */
export type Result<Answer = object> = Partial<Answer> & {
  readonly error?: StepError;
  /** When the first try began. */
  readonly startedMs: number;
  readonly endedMs: number;
  readonly tries: number;
};

/** Only this leader knows `results` and `present`. The next leader starts without them. */
export interface PlanningInput<Answer = object> {
  readonly view: StoreView;
  /** The monotonic clock, which `results` and `present` use too. */
  readonly nowMs: number;
  /** The wall clock. */
  readonly atMs: number;
  /** The results of the subject's steps, by their names. */
  readonly results: ReadonlyMap<string, Result<Answer>>;
  /** The subject's latest effect or wait. */
  readonly present?: { readonly name: string; readonly sinceMs: number } | undefined;
}

export function hasSucceeded({ results }: PlanningInput, name: string): boolean {
  return results.has(name) && results.get(name)?.error === undefined;
}

/**
 * A wait with a time limit. Returns undefined once the wait with this name has lasted that long.
 */
export function waitUpTo(
  { nowMs, present }: PlanningInput,
  name: string,
  limitMs: number,
  text?: string,
): WaitStep | undefined {
  const wakeInMs = limitMs - (present?.name === name ? nowMs - present.sinceMs : 0);
  return wakeInMs > 0 ? { kind: "wait", name, text, wakeInMs } : undefined;
}

/** Plans under a limit that counts from the step named `from`. @throws FailedPreconditionError */
export function within<Planned extends Step<object, unknown> | undefined>(
  input: PlanningInput,
  {
    from,
    limitMs,
    what,
  }: { readonly from: string; readonly limitMs: number; readonly what: string },
  plan: () => Planned,
): Planned {
  const presentSinceMs = input.present?.name === from ? input.present.sinceMs : input.nowMs;
  const sinceMs = input.results.get(from)?.startedMs ?? presentSinceMs;
  const leftMs = sinceMs + limitMs - input.nowMs;
  if (leftMs <= 0) fail(`${what} took longer than ${formatDuration(limitMs)}`);
  const step = plan();
  if (step === undefined || step.kind === "change") return step;
  return { ...step, wakeInMs: Math.min(leftMs, step.wakeInMs ?? leftMs) };
}

export function firstStep<Item, Planned>(
  items: Iterable<Item>,
  plan: (item: Item) => Planned | undefined,
): Planned | undefined {
  for (const item of items) {
    const step = plan(item);
    if (step !== undefined) return step;
  }
  return undefined;
}

/** Refuses a request, or ends an operation. */
export function fail(message: string): never {
  throw new FailedPreconditionError(message);
}

/** @throws FailedPreconditionError a named change of the subject was refused */
export function checkNotRefused({ results }: PlanningInput): void {
  for (const { error } of results.values()) if (error?.isRefusal) fail(error.message);
}

export interface LogLine {
  readonly fields: LogFields;
  readonly message: string;
}
