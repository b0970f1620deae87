/**
 * Decides when an address job runs, and with which routers. The orchestrator executes and ends its
 * runs.
 */
import { type BackOff, backOffMs } from "../../../../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { lastRunNumber, scheduleOf } from "../../../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { isPlaced } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import type { AddressJobFacts, AddressRun } from "../../../../../shared/records/address-job.js";
import type { Action } from "../../../../orchestration/orchestrator/core/action.js";
import { planNewRun } from "../../../../orchestration/orchestrator/core/runs/plan-runs.js";
import { epochOf } from "../../../../store/core/epoch.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { type HealthyRouter, withWantedRouters } from "./wanted-routers.js";

export interface AddressJobPlan {
  /**
   * The facts must be stored before the actions, because new tasks take their environment from
   * them.
   */
  readonly facts: AddressJobFacts;
  readonly actions: readonly Action[];
}

/** A failed run is retried soon, because visitors may be going to a lost host meanwhile. */
const RETRY: BackOff = { firstMs: SECOND_MS, limitMs: MINUTE_MS };
/**
 * A run is repeated while an earlier task is unfinished, because a host that is cut off from the
 * cluster may still reach the provider, and apply an earlier set of routers late.
 */
const REPETITION: BackOff = { firstMs: 5 * SECOND_MS, limitMs: 5 * MINUTE_MS };
/**
 * An outdated run is replaced at this age. Most runs end sooner, and one that hangs must not delay
 * the next.
 */
const OUTDATED_RUN_MS = 5 * SECOND_MS;

export function planAddressJob(
  view: StoreView,
  service: Service,
  healthy: readonly HealthyRouter[],
  atMs: number,
): AddressJobPlan {
  const facts = withWantedRouters(currentFacts(view, service), healthy, atMs);
  const schedule = scheduleOf(service.frame);
  if (schedule?.isSuspended !== false || facts.wanted.length === 0) return { facts, actions: [] };
  const next = nextRun(view, service, facts);
  if (!isDue(service, facts.lastRun, next, atMs)) return { facts, actions: [] };
  const times = { dueAtMs: atMs, startedAtMs: atMs };
  return {
    facts: { ...facts, lastRun: next },
    actions: planNewRun(view, service, { ...schedule, overlap: "replace" }, times),
  };
}

/**
 * The facts with a run that a user starts now.
 * @throws FailedPreconditionError
 */
export function factsOfRequestedRun(view: StoreView, service: Service): AddressJobFacts {
  const facts = currentFacts(view, service);
  if (facts.wanted.length === 0)
    throw new FailedPreconditionError(
      `cannot run ${serviceName(service.frame)}: no healthy router has a public address; see skep router ls`,
    );
  return { ...facts, lastRun: { ...nextRun(view, service, facts), attempt: 1 } };
}

/** The stored facts, with the result of the last run. */
export function currentFacts(view: StoreView, { id, schedule }: Service): AddressJobFacts {
  const facts: AddressJobFacts = findRecord(view, "address-job", id)?.facts ?? {
    wanted: [],
    removals: [],
  };
  const run = schedule?.runs.at(-1);
  if (run?.state !== "completed" || run.number !== facts.lastRun?.number) return facts;
  const atMs = run.endedAtMs ?? run.startedAtMs;
  return { ...facts, applied: { run: run.number, routers: facts.lastRun.routers, atMs } };
}

/** Whether the last run had the routers and the template that a run would have now. */
export function isLastRunCurrent(
  view: StoreView,
  service: Service,
  { lastRun, wanted }: AddressJobFacts,
): boolean {
  return (
    lastRun?.revision === service.revision &&
    lastRun.epoch === epochOf(view) &&
    canonicalText(lastRun.routers) === canonicalText(wanted)
  );
}

function nextRun(view: StoreView, service: Service, facts: AddressJobFacts): AddressRun {
  const unfinished = view
    .tasksOfService(service.id)
    .filter((task) => isPlaced(task) && !isTerminal(task.status.state));
  return {
    number: lastRunNumber(service.schedule?.runs) + 1,
    routers: facts.wanted,
    revision: service.revision,
    epoch: epochOf(view),
    unfinishedTasks: unfinished.map(({ id }) => id),
    attempt: isLastRunCurrent(view, service, facts) ? (facts.lastRun?.attempt ?? 0) + 1 : 1,
  };
}

function isDue(
  { schedule }: Service,
  last: AddressRun | undefined,
  next: AddressRun,
  atMs: number,
): boolean {
  const run = schedule?.runs.at(-1);
  if (last === undefined || run === undefined) return true;
  // A clock that is set back must not prolong a wait.
  const waitedMs = Math.abs(atMs - (run.endedAtMs ?? run.startedAtMs));
  const isOutdated = next.attempt === 1;
  if (run.state === "running") return isOutdated && waitedMs >= OUTDATED_RUN_MS;
  if (isOutdated) return true;
  if (run.state === "failed") return waitedMs >= backOffMs(RETRY, last.attempt);
  // An earlier task that has ended since the last run may have overwritten that run's result.
  if (last.unfinishedTasks.some((id) => !next.unfinishedTasks.includes(id))) return true;
  return last.unfinishedTasks.length > 0 && waitedMs >= backOffMs(REPETITION, last.attempt);
}
