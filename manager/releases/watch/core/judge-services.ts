/** Judges each watched service by what has happened since its last disturbance. Times are on the wall clock. */
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { Release } from "../../../../shared/docker-api/release.js";
import { routeAddress, routesOf } from "../../../../shared/model/route.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { WATCH } from "../../../../shared/model/settings/table/watch.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { addCounts, type Counts, NO_COUNTS } from "../../../../shared/model/traffic.js";
import type { WatchedService, WatchState } from "../../../../shared/records/watch.js";
import {
  errorPercentage,
  isClearlyAbove,
  limitAfter,
  withoutWorstClient,
} from "../../../orchestration/canaries/core/verdict.js";
import { describeCrashes } from "../../../orchestration/orchestrator/core/crashes.js";
import {
  type CountedTraffic,
  countsBetween,
} from "../../../routes/traffic/core/counted-periods.js";
import type { StoreView } from "../../../store/core/view.js";
import { baselineOf } from "./baseline.js";
import {
  dependencyDisturbance,
  type Disturbance,
  hostDisturbance,
  maintenanceDisturbance,
  RECOVERY_MS,
} from "./disturbances.js";
import { isScaledToZero, withDependents } from "./watched-services.js";

/** Errors count only at this age, because the leader learns later of the lost host that has caused them. */
const ERRORS_COUNT_AFTER_MS = 10 * SECOND_MS;
/** Errors must last for this many periods, because a harmless burst of up to 10 s can span three. */
const FAILING_PERIODS_MIN = 4;
/** A service passes only after the leader has seen it undisturbed for as long as a verdict takes. */
const OBSERVED_MS = 45 * SECOND_MS;

export interface JudgingInput extends CountedTraffic {
  readonly view: StoreView;
  readonly release: Release;
  readonly watch: WatchState;
  readonly related: readonly Service[];
  /** The time for which this manager has been the leader. It has no older counts of requests. */
  readonly leadsForMs: number;
}

export interface Judgement {
  readonly service: WatchedService;
  /** The kind `disturbed` means that the service's time is over, and that it could not be judged. */
  readonly kind: "watching" | "passed" | "disturbed" | "failed";
  /** The failure, or the disturbance that delays or prevents the verdict. */
  readonly reason?: string | undefined;
}

export function judgeServices(input: JudgingInput): Judgement[] {
  const { related, release, view, watch } = input;
  const common = [
    hostDisturbance(watch.hosts),
    ...related.map((service) => maintenanceDisturbance(view, service, watch)),
  ];
  const dependencies = related
    .map((service) => ({ name: serviceName(service.frame), ...asDependency(input, service) }))
    .filter(({ endedAtMs }) => endedAtMs > Date.parse(release.StartedAt));
  return watch.services.map((service) => {
    // A service that needs this service fails as a consequence, so its failure is no disturbance.
    const dependents = withDependents(release, service.name);
    const unchanged = dependencies.filter(
      ({ name }) =>
        !dependents.has(name) &&
        !watch.services.some(
          (other) => other.name === name && other.changedIn >= service.changedIn,
        ),
    );
    const latest = [...common, ...unchanged]
      .filter((disturbance) => disturbance !== undefined)
      .toSorted((a, b) => (a.endedAtMs < b.endedAtMs ? -1 : 1))
      .at(-1);
    return judgeService(input, service, latest);
  });
}

function asDependency(input: JudgingInput, service: Service): Disturbance {
  const disturbance = dependencyDisturbance(input.view, service);
  const errors = describeErrors(input, service, input.watch.sinceMs, input.atMs);
  return errors === undefined ? disturbance : { ...disturbance, endedAtMs: Infinity };
}

function judgeService(
  input: JudgingInput,
  service: WatchedService,
  disturbance: Disturbance | undefined,
): Judgement {
  const { atMs, leadsForMs, watch } = input;
  const fromMs = Math.max(watch.sinceMs, (disturbance?.endedAtMs ?? -Infinity) + RECOVERY_MS);
  const observedAtMs = Math.max(fromMs, atMs - leadsForMs) + OBSERVED_MS;
  const passesAtMs = Math.max(watch.sinceMs + service.durationMs, observedAtMs);
  const endsAtMs = Math.min(
    passesAtMs,
    watch.sinceMs + Math.max(2 * service.durationMs, OBSERVED_MS),
  );
  // A deployment may have put off the verdict until after the end.
  const failure = describeFailure(input, service, { fromMs, toMs: Math.min(atMs, endsAtMs) });
  if (failure !== undefined) return { service, kind: "failed", reason: failure };
  const reason = fromMs > watch.sinceMs ? disturbance?.reason : undefined;
  if (atMs >= endsAtMs && endsAtMs === passesAtMs) return { service, kind: "passed" };
  if (atMs >= endsAtMs)
    return { service, kind: "disturbed", reason: reason ?? "the cluster's leader changed" };
  return { service, kind: "watching", reason: fromMs > atMs ? reason : undefined };
}

function describeFailure(
  input: JudgingInput,
  { former, name }: WatchedService,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): string | undefined {
  const { related, release, view, watch } = input;
  const own = related.find(({ frame }) => frame.Name === name);
  if (own === undefined) return undefined;
  const crashes = describeCrashes(view.tasksOfService(own.id), { fromMs, toMs });
  if (crashes !== undefined) return `${name} ${crashes}`;
  if (former === undefined) return undefined;
  // Visitors may reach the service through an unchanged proxy. A watched dependent is judged by itself.
  const dependents = withDependents(release, name);
  const isProxy = ({ frame }: Service): boolean =>
    dependents.has(serviceName(frame)) &&
    WATCH.read(frame.Labels).duration > 0 &&
    !watch.services.some((other) => other.name === frame.Name);
  return [own, ...related.filter(isProxy)]
    .map((service) => describeErrors(input, service, fromMs, toMs - ERRORS_COUNT_AFTER_MS))
    .find((errors) => errors !== undefined);
}

function describeErrors(
  input: JudgingInput,
  service: Service,
  fromMs: number,
  toMs: number,
): string | undefined {
  if (isScaledToZero(service)) return undefined;
  for (const address of routesOf(service.frame).map(routeAddress)) {
    const baseline = baselineOf(input.view, service.frame.Labels?.[STACK_LABEL] ?? "", address);
    // Errors that begin late are few in the total, so the last minute is judged too.
    const failing = [fromMs, Math.max(fromMs, toMs - MINUTE_MS)]
      .map((sinceMs) => countsBetween(input, address, sinceMs, toMs))
      .find((periods) => keepsFailing(periods, limitAfter(baseline)));
    if (failing === undefined) continue;
    const counts = failing.reduce(addCounts, NO_COUNTS);
    const shares = `${Math.round(errorPercentage(counts))}%, and ${Math.round(errorPercentage(baseline))}% before the release`;
    return `${counts.errors} of ${counts.requests} requests to ${address} got a server error (${shares})`;
  }
  return undefined;
}

function keepsFailing(periods: readonly Counts[], limit: number): boolean {
  const whole = periods.reduce(addCounts, NO_COUNTS);
  const counted = periods.map((period) => withoutWorstClient(period, whole));
  const failing = counted.filter((period) => errorPercentage(period) > limit);
  return failing.length >= FAILING_PERIODS_MIN && isClearlyAbove(counted.reduce(addCounts), limit);
}
