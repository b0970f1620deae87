/**
 * What the keeper needs to know about one kind of operation. A subject is usually an operation's
 * id.
 */
import type { OperationUser } from "../../../shared/docker-api/operation.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import type { ChangeStep, LogLine, PlanningInput, Result, Step } from "./core/step.js";

/** Applies the limits of a user's role to the changes so far, and adds their audit entries. */
export type CheckWrites = (tx: Transaction, by: OperationUser) => void;

export interface OperationKind<
  Writes,
  Effect = never,
  Answer = object,
  Subject extends string = string,
> {
  readonly name: string;
  /** The subjects that a new leader plans. */
  allSubjects(view: StoreView): readonly Subject[];
  /** The subjects to plan again after the event. `all` stands for `allSubjects`. */
  affectedSubjects(view: StoreView, event: StoreEvent): readonly (Subject | "all")[];
  /** How long events that affect all subjects are collected. The default is not to collect them. */
  collectingDelayMs?(view: StoreView): number | undefined;
  /** Whether the subject is planned again after every commit while it waits. */
  followsEveryCommit(subject: Subject): boolean;
  /**
   * Plans the subject's next step. The keeper calls this often, and again within the transaction of
   * a change.
   * @param resultsOf reads the results of another subject
   * @returns undefined if there is nothing to do; the subject's results are then discarded
   */
  plan(
    input: PlanningInput<Answer>,
    subject: Subject,
    resultsOf: (other: Subject) => readonly Result<Answer>[],
  ): Step<Writes, Effect> | undefined;
  /**
   * @throws ClusterError nothing is written. A named change gets the error as its result, and any
   *   other change is tried again.
   */
  write(tx: Transaction, step: ChangeStep<Writes>, subject: Subject): void;
  /**
   * Carries out an effect. What it returns or throws becomes the step's result. A kind without
   * effects leaves this method out.
   */
  carryOut?(effect: Effect, signal: AbortSignal, subject: Subject): Promise<Answer>;
  /**
   * By default an aborted effect has no result, so it starts again when the planner asks for it.
   */
  failsWhenAborted?(effect: Effect): boolean;
  /** What the leader logs about a committed event. */
  logLineOf?(view: StoreView, event: StoreEvent): LogLine | undefined;
  /** Shows users the text of an effect or a wait. */
  showText?(text: string, subject: Subject): void;
}
