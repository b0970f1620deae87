/**
 * The leader's loop for operations on volumes. It asks the planner for each subject's next step, and
 * carries that out. It decides nothing itself, and keeps two rules:
 *
 * - A change is planned again inside its transaction, so its conditions hold when it is committed.
 * - A subject has one effect at a time, which is aborted as soon as the planner no longer asks for it.
 */
import { childController } from "../../shared/async/signals.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { newId } from "../../shared/model/ids.js";
import type { Random } from "../../shared/ports/random.js";
import { ControlLoop } from "../loops/control-loop.js";
import type { LeaderLoop } from "../loops/leader-loops.js";
import type { Transaction } from "../store/store-access.js";
import { allVolumes } from "../volumes/core/read-volumes.js";
import { collectingDelayMs } from "../volumes/volume-keeper.js";
import { idOfSubject, nextStep, type Subject } from "./core/planner.js";
import type { Answer, EffectStep, Memory, Result, Step } from "./core/step.js";
import { affectedSubjects, allSubjects, followsEveryCommit } from "./core/subjects.js";
import { carryOut, type EffectOptions, showStep } from "./effects.js";
import { write } from "./write-step.js";

/** Only a transaction takes a place. Effects and waits do not. */
const SUBJECTS_AT_ONCE = 16;
/** The wall clock may jump while a timer runs. */
const WAKE_MAX_MS = MINUTE_MS;

export interface OperationKeeperOptions extends EffectOptions {
  readonly random: Random;
}

interface Work {
  readonly results: Map<string, Result>;
  present?: Memory["present"];
  /** That of the present step. */
  text?: string | undefined;
  effect?:
    | { readonly name: string; readonly controller: AbortController; readonly ended: Promise<void> }
    | undefined;
}

export class OperationKeeper implements LeaderLoop {
  readonly name = "operation keeper";
  readonly #options: OperationKeeperOptions;
  readonly #loop: ControlLoop<Subject | "all">;
  readonly #work = new Map<Subject, Work>();
  /** The subjects that any commit may concern. */
  readonly #waiting = new Set<Subject>();
  #allDelayMs: number | undefined;

  constructor(options: OperationKeeperOptions) {
    this.#options = options;
    this.#loop = new ControlLoop({
      ...options,
      name: this.name,
      concurrency: SUBJECTS_AT_ONCE,
      reconcile: async (subject, signal) => {
        if (subject === "all") this.#enqueueAll();
        else await this.#reconcile(subject, signal);
      },
    });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const watch = this.#options.store.watch(({ events }) => {
      this.#enqueue(this.#waiting);
      for (const event of events)
        this.#enqueue(affectedSubjects(this.#options.store.committed, event));
    });
    try {
      this.#loop.enqueue("all");
      await this.#loop.run({ signal });
    } finally {
      watch.close();
      await Promise.all([...this.#work.values()].flatMap(({ effect }) => effect?.ended ?? []));
    }
  }

  #enqueue(subjects: Iterable<Subject | "all">): void {
    for (const subject of subjects) {
      if (subject === "all" && this.#allDelayMs !== undefined)
        this.#loop.enqueueAfter(subject, this.#allDelayMs);
      else this.#loop.enqueue(subject);
    }
  }

  #enqueueAll(): void {
    const { storage, store } = this.#options;
    this.#allDelayMs = collectingDelayMs(allVolumes(store.committed).length);
    this.#enqueue(allSubjects(store.committed, storage.unclosed()));
  }

  async #reconcile(subject: Subject, signal: AbortSignal): Promise<void> {
    const { clock, store } = this.#options;
    const work: Work = this.#work.get(subject) ?? { results: new Map() };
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
      showStep(this.#options, idOfSubject(subject), step.text);
    work.text = step.text;
    this.#loop.enqueueAfter(subject, Math.ceil(Math.min(step.wakeInMs ?? Infinity, WAKE_MAX_MS)));
    if (step.kind === "wait" && followsEveryCommit(subject)) this.#waiting.add(subject);
    if (step.kind === "wait" || work.effect !== undefined) return;
    const controller = childController(signal);
    const ended = this.#perform(subject, work, step, controller.signal).finally(() => {
      controller[Symbol.dispose]();
      work.effect = undefined;
      this.#loop.enqueue(subject);
    });
    work.effect = { name: step.name, controller, ended };
  }

  #plan(
    subject: Subject,
    { present, results }: Work,
    { atMs, view }: Pick<Transaction, "atMs" | "view">,
  ): Step | undefined {
    const { clock, random, storage } = this.#options;
    const problemOf = (key: string): string | undefined =>
      [...(this.#work.get(`copies/${key}`)?.results.values() ?? [])].findLast(({ error }) => error)
        ?.error?.message;
    const readers = {
      newId: (): string => newId(random),
      unclosed: (): readonly string[] => storage.unclosed(),
      problemOf,
    };
    return nextStep({ view, atMs, nowMs: clock.nowMs(), present, results, ...readers }, subject);
  }

  async #change(subject: Subject, work: Work): Promise<void> {
    const { clock, store } = this.#options;
    const startedMs = clock.nowMs();
    const name = await store.update((tx) => {
      const step = this.#plan(subject, work, tx);
      if (step?.kind !== "change") return undefined;
      write(tx, step);
      return step.name;
    });
    if (name !== undefined) work.results.set(name, { startedMs, endedMs: clock.nowMs(), tries: 1 });
    this.#loop.enqueue(subject);
  }

  async #perform(
    subject: Subject,
    { results }: Work,
    { effect, name }: EffectStep,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger } = this.#options;
    const { startedMs = clock.nowMs(), tries = 0 } = results.get(name) ?? {};
    let answer: Answer;
    try {
      answer = await carryOut(this.#options, effect, signal, idOfSubject(subject));
    } catch (error) {
      // Only an order can be repeated from any point. A download, for example, needs an empty volume.
      if (signal.aborted && effect.kind === "order") return;
      const isExpected = error instanceof ClusterError;
      if (!signal.aborted)
        logger[isExpected ? "warn" : "error"](
          { subject, step: name, error },
          "a step on volumes failed",
        );
      const message = signal.aborted ? "it was interrupted" : (error as Error).message;
      answer = {
        error: {
          message,
          isUnavailable: signal.aborted || (isExpected && error.code === "unavailable"),
        },
      };
    }
    results.set(name, { ...answer, startedMs, endedMs: clock.nowMs(), tries: tries + 1 });
  }
}
