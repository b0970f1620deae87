/**
 * The leader's loop for one kind of operation. It asks the planner for each subject's next step, and
 * carries that out. It decides nothing itself, and keeps two rules:
 *
 * - A change is planned again inside its transaction, so its conditions hold when it is committed.
 * - A subject has one effect at a time, which is aborted as soon as the planner no longer asks for it.
 */
import { childController } from "../../../shared/async/signals.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import { assert } from "../../../shared/errors/assert.js";
import { ClusterError, FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { Transaction } from "../../store/store-access.js";
import type { KeyedLoop, LoopContext } from "../loops/loop.js";
import { WorkQueue } from "../loops/work-queue.js";
import type { EffectStep, PlanningInput, Result, Step, StepError } from "./core/step.js";
import type { OperationKind } from "./operation-kind.js";

/**
 * How many subjects may be in a transaction at once. Subjects with an effect or a wait do not
 * count.
 */
const SUBJECTS_AT_ONCE = 16;
/**
 * A waiting subject is planned at least this often, because the wall clock may jump while a timer
 * runs.
 */
const WAKE_MAX_MS = MINUTE_MS;

interface Work<Answer> {
  readonly results: Map<string, Result<Answer>>;
  present?: PlanningInput["present"];
  /** The text of the present step. */
  text?: string | undefined;
  effect?:
    | { readonly name: string; readonly controller: AbortController; readonly ended: Promise<void> }
    | undefined;
}

export class OperationKeeper<
  Writes,
  Effect,
  Answer,
  Subject extends string = string,
> implements KeyedLoop<Subject | "all"> {
  readonly name: string;
  readonly concurrency = SUBJECTS_AT_ONCE;
  readonly queue: WorkQueue<Subject | "all">;
  readonly #kind: OperationKind<Writes, Effect, Answer, Subject>;
  readonly #options: LoopContext;
  readonly #work = new Map<Subject, Work<Answer>>();
  /** The subjects that any commit may concern. */
  readonly #waiting = new Set<Subject>();
  #allDelayMs: number | undefined;

  constructor(kind: OperationKind<Writes, Effect, Answer, Subject>, options: LoopContext) {
    this.name = kind.name;
    this.#kind = kind;
    this.#options = options;
    this.queue = new WorkQueue(options.clock);
  }

  start(): void {
    this.queue.enqueue("all");
  }

  observe(events: readonly StoreEvent[]): void {
    this.#enqueue(this.#waiting);
    const { logger, store } = this.#options;
    for (const event of events) {
      this.#enqueue(this.#kind.affectedSubjects(store.committed, event));
      const line = this.#kind.logLineOf?.(store.committed, event);
      if (line !== undefined) logger.info(line.fields, line.message);
    }
  }

  async pass(subject: Subject | "all", signal: AbortSignal): Promise<void> {
    if (subject === "all") this.#enqueueAll();
    else await this.#reconcile(subject, signal);
  }

  async stop(): Promise<void> {
    const effects = [...this.#work.values()].map(({ effect }) => effect?.ended);
    await Promise.all(effects.filter((ended) => ended !== undefined));
  }

  #enqueue(subjects: Iterable<Subject | "all">): void {
    for (const subject of subjects) {
      if (subject === "all" && this.#allDelayMs !== undefined)
        this.queue.enqueueAfter(subject, this.#allDelayMs);
      else this.queue.enqueue(subject);
    }
  }

  #enqueueAll(): void {
    const view = this.#options.store.committed;
    this.#allDelayMs = this.#kind.collectingDelayMs?.(view);
    this.#enqueue(this.#kind.allSubjects(view));
  }

  async #reconcile(subject: Subject, signal: AbortSignal): Promise<void> {
    const { clock, store } = this.#options;
    const work: Work<Answer> = this.#work.get(subject) ?? { results: new Map() };
    const step = this.#plan(subject, work, { view: store.committed, atMs: clock.wallMs() });
    this.#work.set(subject, work);
    this.#waiting.delete(subject);
    if (step?.kind === "change") {
      await this.#change(subject, work);
      return;
    }
    if (work.effect !== undefined && work.effect.name !== step?.name) {
      work.effect.controller.abort(new FailedPreconditionError("it was cancelled"));
      return;
    }
    if (step === undefined) {
      this.#work.delete(subject);
      return;
    }
    const isNew = work.present?.name !== step.name;
    if (isNew) work.present = { name: step.name, sinceMs: clock.nowMs() };
    // The reason for a wait may change while it lasts.
    if (step.text !== undefined && (isNew || (step.kind === "wait" && step.text !== work.text)))
      this.#kind.showText?.(step.text, subject);
    work.text = step.text;
    this.queue.enqueueAfter(subject, Math.ceil(Math.min(step.wakeInMs ?? Infinity, WAKE_MAX_MS)));
    if (step.kind === "wait" && this.#kind.followsEveryCommit(subject)) this.#waiting.add(subject);
    if (step.kind === "wait" || work.effect !== undefined) return;
    const controller = childController(signal);
    const ended = this.#perform(subject, work, step, controller.signal).finally(() => {
      controller[Symbol.dispose]();
      work.effect = undefined;
      this.queue.enqueue(subject);
    });
    work.effect = { name: step.name, controller, ended };
  }

  #plan(
    subject: Subject,
    { present, results }: Work<Answer>,
    { atMs, view }: Pick<Transaction, "atMs" | "view">,
  ): Step<Writes, Effect> | undefined {
    const input = { view, atMs, nowMs: this.#options.clock.nowMs(), present, results };
    return this.#kind.plan(input, subject, (other) => [
      ...(this.#work.get(other)?.results.values() ?? []),
    ]);
  }

  async #change(subject: Subject, work: Work<Answer>): Promise<void> {
    const { clock, store } = this.#options;
    const startedMs = clock.nowMs();
    const attempt: { name?: string | undefined; thrown?: unknown } = {};
    let outcome: { error?: StepError } = {};
    try {
      await store.update((tx) => {
        const step = this.#plan(subject, work, tx);
        if (step?.kind !== "change") return;
        attempt.name = step.name;
        try {
          this.#kind.write(tx, step, subject);
        } catch (error) {
          attempt.thrown = error;
          throw error;
        }
      });
    } catch (error) {
      // An error of the log, such as a lost leadership, says nothing about the change.
      const isRefusal = error === attempt.thrown && error instanceof ClusterError;
      if (!isRefusal || attempt.name === undefined) throw error;
      // A planner that repeats a refused change needs the loop's back-off.
      if (work.results.get(attempt.name)?.error !== undefined) throw error;
      outcome = { error: { message: error.message, isUnavailable: false, isRefusal } };
    }
    if (attempt.name !== undefined) {
      const result = { ...outcome, startedMs, endedMs: clock.nowMs(), tries: 1 };
      work.results.set(attempt.name, result as Result<Answer>);
    }
    this.queue.enqueue(subject);
  }

  async #perform(
    subject: Subject,
    { results }: Work<Answer>,
    { effect, name }: EffectStep<Effect>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger } = this.#options;
    assert(this.#kind.carryOut !== undefined, "a kind that plans effects carries them out");
    const { startedMs = clock.nowMs(), tries = 0 } = results.get(name) ?? {};
    let outcome: Answer | { error: StepError };
    try {
      outcome = await this.#kind.carryOut(effect, signal, subject);
    } catch (error) {
      if (signal.aborted && !this.#kind.failsWhenAborted?.(effect)) return;
      const isExpected = error instanceof ClusterError;
      if (!signal.aborted)
        logger[isExpected ? "warn" : "error"](
          { loop: this.name, subject, step: name, error },
          "a step of an operation failed",
        );
      const message = signal.aborted ? "it was interrupted" : (error as Error).message;
      const isUnavailable = signal.aborted || (isExpected && error.code === "unavailable");
      outcome = { error: { message, isUnavailable, cause: error } };
    }
    const result = { ...outcome, startedMs, endedMs: clock.nowMs(), tries: tries + 1 };
    results.set(name, result as Result<Answer>);
  }
}
