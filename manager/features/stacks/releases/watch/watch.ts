/**
 * The watch of a release: an operation that begins when a deployment has succeeded, and judges the services
 * that it changed. The watch changes no service. It reports a failure, and its caller begins the undo.
 */
import {
  OPERATIONS_FORMAT,
  type OperationUser,
} from "../../../../../shared/docker-api/operation.js";
import type { Release } from "../../../../../shared/docker-api/release.js";
import { assert } from "../../../../../shared/errors/assert.js";
import { canaryRevision, hasTimedCanaries } from "../../../../../shared/model/canary.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import type { WatchState } from "../../../../../shared/records/watch.js";
import type { LeaderLoop } from "../../../../leader/loops/loop.js";
import type { Ending } from "../../../../leader/operations/core/progress.js";
import {
  changedOperations,
  findOperation,
  runningOperations,
} from "../../../../leader/operations/core/read-operations.js";
import { runningWatch, WATCH_KIND } from "../../../../leader/operations/core/read-watches.js";
import type { PlanningInput } from "../../../../leader/operations/core/step.js";
import { OperationKeeper } from "../../../../leader/operations/operation-keeper.js";
import type { OperationKind } from "../../../../leader/operations/operation-kind.js";
import {
  beginOperation,
  endOperation,
  reportProgress,
  updateOperation,
} from "../../../../leader/operations/operation-records.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { releaseKey, releasesOf } from "../../../../store/records/core/read-releases.js";
import { updateRecord } from "../../../../store/records/write-records.js";
import type { Transaction } from "../../../../store/store-access.js";
import { stackContent } from "../core/stack-content.js";
import { changeRelease } from "../release-records.js";
import { baselineKeeper, type BaselineKeeperOptions } from "./baseline-keeper.js";
import { disturbingHosts } from "./core/disturbances.js";
import { planRetry, type RetryWrites, type RunningRetry } from "./core/plan-retry.js";
import {
  type ExplainedFailure,
  type Failure,
  planWatch,
  type RunningWatch,
  type WatchInput,
  type WatchWrites,
  withoutVerdict,
} from "./core/plan-watch.js";
import { servicesToWatch } from "./core/watched-services.js";
import { type RetryRelease, withdrawFailure, writeRetry } from "./retry.js";

export interface NewWatch {
  readonly id: string;
  /** The transaction has stored this release, with the outcome `succeeded` or `canaries`. */
  readonly release: Pick<Release, "Number" | "Stack">;
  readonly by: OperationUser;
  readonly undoes: boolean;
}

export interface FailedWatch extends Failure, ExplainedFailure {
  readonly stack: string;
  readonly number: number;
  readonly by: OperationUser;
}

export interface WatchOptions extends BaselineKeeperOptions {
  readonly explain: (failure: Failure, signal: AbortSignal) => Promise<ExplainedFailure>;
  /** Is called only while the failed release is the stack's newest, and no deployment runs. */
  readonly onFailed: (
    tx: Transaction,
    failed: FailedWatch,
  ) => { readonly undoId?: string | undefined; readonly notes: readonly string[] };
  /** Is called only while the release's undo is the stack's newest release, and no deployment runs. */
  readonly retryRelease: RetryRelease;
}

/** @returns false if there is nothing to watch, or a user must decide on canaries */
export function beginWatch(tx: Transaction, { by, id, release: key, undoes }: NewWatch): boolean {
  const { atMs, view } = tx;
  const { release } = releaseRecord(view, key).facts;
  if (release.IsTooLarge === true || !isReadableByManagers(view, OPERATIONS_FORMAT)) return false;
  const holding = servicesOf(view, release.Stack).filter(
    (service) => canaryRevision(service) !== undefined,
  );
  if (!holding.every(({ frame }) => hasTimedCanaries(frame))) return false;
  const earlier = runningWatch(view, release.Stack);
  const services = servicesToWatch(view, release, earlier?.watch, atMs);
  if (services.length === 0 && holding.length === 0) return false;
  if (earlier?.watch !== undefined)
    endOperation(
      tx,
      earlier.operation.ID,
      withoutVerdict(earlier.watch, `release ${release.Number} has replaced it`),
    );
  // A host that has changed during the deployment is left out, so that the planner takes it for a new disturbance.
  const hosts = disturbingHosts(
    view.nodes().filter((node) => node.updatedAtMs < Date.parse(release.StartedAt)),
  );
  const watch = { number: release.Number, undoes, services, hosts, ...startOf(tx) };
  beginOperation(tx, { id, kind: WATCH_KIND, subject: release.Stack, by, watch });
  return true;
}

/** Creates the loops for one term of a leader. */
export function watchLoops(options: WatchOptions): LeaderLoop[] {
  const termStartMs = options.clock.nowMs();
  const withTraffic = (input: PlanningInput<ExplainedFailure>): WatchInput => {
    const { periods = [], seconds = [] } = options.traffic() ?? {};
    return { ...input, periods, seconds, leadsForMs: input.nowMs - termStartMs };
  };
  return [
    new OperationKeeper(watchKind(options, withTraffic), options),
    new OperationKeeper(retryKind(options, withTraffic), options),
    baselineKeeper(options),
  ];
}

type WithTraffic = (input: PlanningInput<ExplainedFailure>) => WatchInput;

const WATCH_SUBJECTS: Pick<
  OperationKind<never>,
  "affectedSubjects" | "allSubjects" | "followsEveryCommit"
> = {
  allSubjects: (view) => runningOperations(view, WATCH_KIND).map(({ operation }) => operation.ID),
  affectedSubjects: (_view, event) => changedOperations(event, WATCH_KIND),
  followsEveryCommit: () => false,
};

function watchKind(
  options: WatchOptions,
  withTraffic: WithTraffic,
): OperationKind<WatchWrites, Failure, ExplainedFailure> {
  return {
    ...WATCH_SUBJECTS,
    name: "watches of releases",
    plan(input, id) {
      const facts = findWatch(input.view, id);
      return facts && planWatch(withTraffic(input), facts);
    },
    write: (tx, step, id) => write(tx, step, id, options),
    carryOut: options.explain,
  };
}

function retryKind(
  { retryRelease }: WatchOptions,
  withTraffic: WithTraffic,
): OperationKind<RetryWrites, never, ExplainedFailure> {
  return {
    ...WATCH_SUBJECTS,
    name: "watches of undos",
    plan(input, id) {
      const facts = findRetry(input.view, id);
      return facts && planRetry(withTraffic(input), facts);
    },
    write(tx, step, id) {
      const facts = findRetry(tx.view, id);
      assert(facts !== undefined, "only a running watch has steps");
      writeRetry(tx, step, facts, retryRelease);
    },
  };
}

function write(tx: Transaction, step: WatchWrites, id: string, { onFailed }: WatchOptions): void {
  const facts = findWatch(tx.view, id);
  assert(facts !== undefined, "only a running watch has steps");
  const { operation, watch } = facts;
  const stack = operation.Subject;
  switch (step.write) {
    case "rows":
      return reportProgress(tx, id, { rows: step.rows });
    case "hosts":
      return updateOperation(tx, id, { watch: { ...watch, hosts: step.hosts } });
    case "end":
      noteEnding(tx, { Stack: stack, Number: watch.number }, step.ending);
      return endOperation(tx, id, step.ending);
    case "live": {
      const record = releaseRecord(tx.view, { Stack: stack, Number: watch.number });
      const { Services } = stackContent(tx.view, stack);
      updateRecord<"release">(tx, record, {
        release: { ...record.facts.release, Outcome: "succeeded", Services },
      });
      return updateOperation(tx, id, { watch: { ...watch, ...startOf(tx) } });
    }
    case "fail": {
      const { failure } = step;
      const { symptoms } = failure;
      if (symptoms !== undefined) updateOperation(tx, id, { watch: { ...watch, symptoms } });
      const { notes, undoId } = onFailed(tx, {
        ...failure,
        stack,
        number: watch.number,
        by: operation.By,
      });
      const message = [failure.message, ...failure.lastLines, ...notes].join("\n");
      return endOperation(tx, id, { state: "failed", message, nextId: undoId });
    }
  }
}

function startOf({ atMs, view }: Transaction): Pick<WatchState, "sequence" | "sinceMs"> {
  return { sinceMs: atMs, sequence: view.sequence + 1 };
}

function findWatch(view: StoreView, id: string): RunningWatch | undefined {
  const facts = findOperation(view, id);
  if (facts?.watch === undefined || facts.operation.State !== "running") return undefined;
  return { ...facts, watch: facts.watch };
}

function findRetry(view: StoreView, id: string): RunningRetry | undefined {
  const facts = findOperation(view, id);
  if (facts?.retry === undefined || facts.operation.State !== "running") return undefined;
  return { ...facts, retry: facts.retry };
}

/** A release that a newer one has replaced needs no verdict, because the newer watch takes its services over. */
function noteEnding(tx: Transaction, key: Pick<Release, "Number" | "Stack">, ending: Ending): void {
  if (ending.state === "succeeded") withdrawFailure(tx, releaseRecord(tx.view, key).facts.release);
  else if (releasesOf(tx.view, key.Stack).at(-1)?.Number === key.Number)
    changeRelease(tx, key, (release) => ({ ...release, NoVerdict: ending.message ?? "" }));
}

function releaseRecord(view: StoreView, release: NewWatch["release"]): StoredRecord<"release"> {
  const record = findRecord(view, "release", releaseKey(release));
  assert(record !== undefined, `release ${releaseKey(release)} is not stored`);
  return record;
}
