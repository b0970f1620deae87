/** The planner of a watch. A release fails only while it is the stack's newest, and no deployment runs. */
import { formatDuration } from "../../../../../../shared/core/format-duration.js";
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { OperationRow } from "../../../../../../shared/docker-api/operation.js";
import type { Release } from "../../../../../../shared/docker-api/release.js";
import { wasRequestedByUser } from "../../../../../../shared/model/rollback.js";
import {
  isUpdatePaused,
  type Service,
  serviceName,
} from "../../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../../shared/model/stable-hash.js";
import type { OperationFacts } from "../../../../../../shared/records/operation.js";
import type { Facts } from "../../../../../../shared/records/record.js";
import type { Symptom, WatchedHosts, WatchState } from "../../../../../../shared/records/watch.js";
import type { Ending } from "../../../../../leader/operations/core/progress.js";
import type { PlanningInput, Step } from "../../../../../leader/operations/core/step.js";
import { isRollback } from "../../../../../orchestration/orchestrator/core/updater/update-settings.js";
import { epochOf } from "../../../../../store/core/epoch.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord } from "../../../../../store/records/core/read-records.js";
import { releaseRecords } from "../../../../../store/records/core/read-releases.js";
import type { CountedPeriod } from "../../../../routes/traffic/core/counted-periods.js";
import { stackContent } from "../../core/stack-content.js";
import { planWatchedHosts } from "./disturbances.js";
import { type Judgement, judgeServices } from "./judge-services.js";
import { relatedServices } from "./watched-services.js";

export interface Failure {
  readonly message: string;
  /** The full names of the failing services. */
  readonly services: string[];
  /** Whether Skep rolls the release back because of this failure. */
  readonly undoes: boolean;
  /** They are absent if the release has failed before it was live. */
  readonly symptoms?: Symptom[];
}

/** The cause of a failure with the errors of the failed tasks, and their last lines. */
export interface ExplainedFailure {
  readonly message: string;
  readonly lastLines: string[];
}

export type WatchWrites =
  | { readonly write: "rows"; readonly rows: readonly OperationRow[] }
  | { readonly write: "hosts"; readonly hosts: WatchedHosts }
  /** The canaries are promoted, so the release has succeeded. */
  | { readonly write: "live" }
  | { readonly write: "end"; readonly ending: Ending }
  | { readonly write: "fail"; readonly failure: Failure & ExplainedFailure };

/** A watch has one effect, which reads the last lines of the failing services. */
type WatchStep = Step<WatchWrites, Failure>;

export interface WatchInput extends PlanningInput<ExplainedFailure> {
  readonly periods: readonly CountedPeriod[];
  readonly seconds: readonly CountedPeriod[];
  readonly leadsForMs: number;
}

export type RunningWatch = OperationFacts & { readonly watch: WatchState };

const WAIT: WatchStep = { kind: "wait", name: "watch", wakeInMs: SECOND_MS };

export function planWatch(input: WatchInput, facts: RunningWatch): WatchStep {
  const { view } = input;
  const { operation, watch } = facts;
  const stack = operation.Subject;
  const stop = (reason: string): WatchStep => end(withoutVerdict(watch, reason));
  if (operation.IsCancelled === true) return stop("a user cancelled it");
  if (facts.epoch !== epochOf(view)) return stop("the cluster was restored");
  const newest = releaseRecords(view, stack).at(-1)?.facts;
  if (newest === undefined) return stop("the stack was removed");
  const { release } = newest;
  if (release.Number !== watch.number) return stop(`release ${release.Number} has replaced it`);
  const related = relatedServices(view, stack);
  const hosts = planWatchedHosts(view, watch.hosts, related, input.atMs);
  if (hosts !== undefined) return { kind: "change", write: "hosts", hosts };
  // The watch waits for a running deployment, which may turn out to change nothing.
  if (findRecord(view, "deployment", stack) !== undefined) return WAIT;
  const aborted = canaryFailure(input, release, watch);
  if (aborted !== undefined) return fail(input, aborted);
  if (isStackChanged(view, newest, watch)) return stop("another command changed the stack");
  if (release.Outcome === "canaries") return awaitPromotion(input, facts, release);
  return conclude(input, facts, judgeServices({ ...input, release, watch, related }));
}

export function withoutVerdict({ number }: WatchState, reason: string): Ending {
  return {
    state: "cancelled",
    message: `The watch period of release ${number} ended without a verdict, because ${reason}.`,
  };
}

/** Whether another command has changed the stack. The costly digest is computed only after a write or a removal. */
export function isStackChanged(
  view: StoreView,
  { digest, release }: Facts<"release">,
  watch: Pick<WatchState, "sequence">,
): boolean {
  const services = servicesOf(view, release.Stack);
  const isWritten = [...services, ...view.secrets(), ...view.configs()].some(
    ({ version }) => version > watch.sequence,
  );
  if (!isWritten && services.length === release.Services.length) return false;
  return stackContent(view, release.Stack).digest !== digest;
}

function conclude(
  input: WatchInput,
  facts: RunningWatch,
  judgements: readonly Judgement[],
): WatchStep {
  const { watch } = facts;
  const failed = judgements.filter(({ kind }) => kind === "failed");
  if (failed.length > 0) return fail(input, failureOf(facts, failed));
  if (judgements.some(({ kind }) => kind === "watching")) return show(facts, judgements.map(rowOf));
  const disturbance = judgements.find(({ kind }) => kind === "disturbed")?.reason;
  if (disturbance !== undefined) return end(withoutVerdict(watch, disturbance));
  return end({
    state: "succeeded",
    message: `Release ${watch.number} has passed its watch period.`,
  });
}

function failureOf({ operation, watch }: RunningWatch, failed: readonly Judgement[]): Failure {
  const causes = failed.map(({ reason = "", service }) =>
    service.changedIn === watch.number
      ? reason
      : `${reason}; ${service.name} was changed by release ${service.changedIn}, which \`skep rollback -p ${operation.Subject} ${String(service.former)}\` undoes`,
  );
  return {
    message: [...new Set(causes)].join("; "),
    services: failed.map(({ service }) => service.name),
    symptoms: failed.map(({ symptom }) => symptom).filter((symptom) => symptom !== undefined),
    // Undoing this release would not repair a service that an earlier one has broken.
    undoes: watch.undoes && failed.some(({ service }) => service.changedIn === watch.number),
  };
}

function rowOf({ kind, reason, service }: Judgement): OperationRow {
  if (reason !== undefined) return { Name: service.name, Text: `not judged, because ${reason}` };
  const duration = formatDuration(Math.ceil(service.durationMs / SECOND_MS) * SECOND_MS);
  return { Name: service.name, Text: kind === "passed" ? "passed" : `watching for ${duration}` };
}

/** Finds a failure of canaries: the cluster has aborted them, or the update has failed after their promotion. */
function canaryFailure(
  { view }: WatchInput,
  release: Release,
  watch: WatchState,
): Failure | undefined {
  for (const { frame, update } of servicesWithCanaries(view, release)) {
    const awaitsPromotion = update?.canaryFrom !== undefined;
    if (update === undefined || awaitsPromotion) continue;
    const hasFailed = isRollback(update) ? !wasRequestedByUser(update) : isUpdatePaused(update);
    const name = serviceName(frame);
    if (hasFailed)
      return { message: `${name}: ${update.message}`, services: [name], undoes: watch.undoes };
  }
  return undefined;
}

function awaitPromotion({ view }: WatchInput, facts: RunningWatch, release: Release): WatchStep {
  const rows = servicesWithCanaries(view, release)
    .filter(({ update }) => update !== undefined && update.state !== "completed")
    .map(({ frame, update }) => ({ Name: serviceName(frame), Text: update?.message ?? "" }));
  return rows.length === 0 ? { kind: "change", write: "live" } : show(facts, rows);
}

function servicesWithCanaries(view: StoreView, release: Release): Service[] {
  const names = release.Services.filter(({ HasCanaries }) => HasCanaries).map(({ Name }) => Name);
  return servicesOf(view, release.Stack).filter(({ frame }) => names.includes(serviceName(frame)));
}

function fail({ results }: WatchInput, failure: Failure): WatchStep {
  const name = `last lines of ${failure.services.join(", ")}`;
  const result = results.get(name);
  if (result === undefined) return { kind: "effect", name, effect: failure };
  return {
    kind: "change",
    write: "fail",
    failure: {
      ...failure,
      message: result.message ?? failure.message,
      lastLines: result.lastLines ?? [],
    },
  };
}

function show({ operation }: RunningWatch, rows: readonly OperationRow[]): WatchStep {
  return canonicalText(rows) === canonicalText(operation.Rows)
    ? WAIT
    : { kind: "change", write: "rows", rows };
}

function end(ending: Ending): WatchStep {
  return { kind: "change", write: "end", ending };
}
