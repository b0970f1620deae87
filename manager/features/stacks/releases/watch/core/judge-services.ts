/** Judges each watched service by what has happened since its last disturbance. Times are on the wall clock. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { Release } from "../../../../../../shared/docker-api/release.js";
import { writtenMount } from "../../../../../../shared/model/default-order.js";
import { livenessLimits } from "../../../../../../shared/model/liveness-limits.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { WATCH } from "../../../../../../shared/model/settings/table/watch.js";
import type {
  Symptom,
  WatchedService,
  WatchState,
} from "../../../../../../shared/records/watch.js";
import { errorPercentage } from "../../../../../orchestration/canaries/core/verdict.js";
import {
  describeCrashes,
  recoveryTimeMs,
} from "../../../../../orchestration/orchestrator/core/crashes.js";
import {
  activeTasks,
  dependencyDisturbance,
  type Disturbance,
  hostDisturbance,
  maintenanceDisturbance,
  RECOVERY_MS,
  volumeDisturbance,
} from "./disturbances.js";
import {
  describeFailingRoute,
  findOutageSinceStart,
  hasErrorsSince,
  OUTAGE_MIN_MS,
  type ReleaseStart,
  type RouteInput,
  routesWithLastingErrors,
  stillFails,
} from "./route-errors.js";
import { withDependents } from "./watched-services.js";

/** Errors count only at this age, because the leader learns later of the lost host that has caused them. */
const ERRORS_COUNT_AFTER_MS = 10 * SECOND_MS;
/** A service passes only after the leader has seen it undisturbed for as long as a verdict takes. */
const OBSERVED_MS = 45 * SECOND_MS;

export interface JudgingInput extends RouteInput {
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
  readonly symptom?: Symptom;
}

/** What may explain the failure of a watched service. */
interface Surroundings {
  /** The disturbance that has ended last. */
  readonly latest: Disturbance | undefined;
  /** The related services that the release has not changed, and that do not depend on the watched one. */
  readonly unchanged: readonly Service[];
}

export function judgeServices(input: JudgingInput): Judgement[] {
  const { related, release, view, watch } = input;
  const common = [
    hostDisturbance(watch.hosts),
    ...related.map((service) => maintenanceDisturbance(view, service, watch)),
    ...related
      .map((service) => volumeDisturbance(view, service))
      .filter((disturbance) => disturbance !== undefined && disturbance.endedAtMs > watch.sinceMs),
  ];
  const dependencies = related
    .map((service) => ({ service, ...asDependency(input, service) }))
    .filter(({ endedAtMs }) => endedAtMs > Date.parse(release.StartedAt));
  return watch.services.map((service) => {
    // A service that needs this service fails as a consequence, so its failure is no disturbance.
    const dependents = withDependents(release, service.name);
    const unchanged = related.filter(
      ({ frame }) =>
        !dependents.has(serviceName(frame)) &&
        !watch.services.some(
          (other) => other.name === frame.Name && other.changedIn >= service.changedIn,
        ),
    );
    const failing = dependencies.filter((dependency) => unchanged.includes(dependency.service));
    const latest = [...common, ...failing]
      .filter((disturbance) => disturbance !== undefined)
      .toSorted((a, b) => (a.endedAtMs < b.endedAtMs ? -1 : 1))
      .at(-1);
    return judgeService(input, service, { latest, unchanged });
  });
}

function asDependency(input: JudgingInput, service: Service): Disturbance {
  const disturbance = dependencyDisturbance(input.view, service);
  const failing = routesWithLastingErrors(input, service, input.watch.sinceMs, input.atMs);
  return failing.length === 0 ? disturbance : { ...disturbance, endedAtMs: Infinity };
}

function judgeService(
  input: JudgingInput,
  service: WatchedService,
  surroundings: Surroundings,
): Judgement {
  const { latest: disturbance } = surroundings;
  const { atMs, leadsForMs, view, watch } = input;
  const fromMs = Math.max(watch.sinceMs, (disturbance?.endedAtMs ?? -Infinity) + RECOVERY_MS);
  // The back-off of a crash loop can be so long that a short watch sees too few crashes for a verdict.
  const own = view.serviceByName(service.name);
  const tasks = own === undefined ? [] : view.tasksOfService(own.id);
  const recoveredAtMs = recoveryTimeMs(tasks, watch.sinceMs + service.durationMs);
  const observedAtMs = Math.max(fromMs, atMs - leadsForMs, recoveredAtMs) + OBSERVED_MS;
  const passesAtMs = Math.max(watch.sinceMs + service.durationMs, observedAtMs);
  const endsAtMs = Math.min(
    passesAtMs,
    watch.sinceMs + Math.max(2 * service.durationMs, OBSERVED_MS),
  );
  // A deployment may have put off the verdict until after the end.
  const period = { fromMs, toMs: Math.min(atMs, endsAtMs) };
  const failure = findFailure(
    input,
    service,
    period,
    undisturbedStart(input, service, surroundings),
  );
  if (failure !== undefined) return { service, kind: "failed", ...failure };
  const reason = fromMs > watch.sinceMs ? disturbance?.reason : undefined;
  if (atMs >= endsAtMs && endsAtMs === passesAtMs) return { service, kind: "passed" };
  if (atMs >= endsAtMs) {
    const otherReason =
      recoveredAtMs + OBSERVED_MS > endsAtMs
        ? `${service.name} has crashed, and has not run for long since`
        : "the cluster's leader changed";
    return { service, kind: "disturbed", reason: reason ?? otherReason };
  }
  return { service, kind: "watching", reason: fromMs > atMs ? reason : undefined };
}

function findFailure(
  input: JudgingInput,
  { former, name }: WatchedService,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  start: ReleaseStart | undefined,
): Pick<Judgement, "reason" | "symptom"> | undefined {
  const { related, release, view, watch } = input;
  const own = related.find(({ frame }) => frame.Name === name);
  if (own === undefined) return undefined;
  const crashes = describeCrashes(view.tasksOfService(own.id), { fromMs, toMs });
  if (crashes !== undefined)
    return { reason: `${name} ${crashes}`, symptom: { kind: "crashes", service: name } };
  if (former === undefined) return undefined;
  // Visitors may reach the service through an unchanged proxy. A watched dependent is judged by itself.
  const dependents = withDependents(release, name);
  const isProxy = ({ frame }: Service): boolean =>
    dependents.has(serviceName(frame)) &&
    WATCH.read(frame.Labels).duration > 0 &&
    !watch.services.some((other) => other.name === frame.Name);
  for (const service of [own, ...related.filter(isProxy)]) {
    const lasting = routesWithLastingErrors(input, service, fromMs, toMs - ERRORS_COUNT_AFTER_MS);
    const route =
      lasting.find((failing) => stillFails(input, failing)) ??
      (start && findOutageSinceStart(input, service, start));
    if (route === undefined) continue;
    const percentage = Math.round(errorPercentage(route.counts));
    return {
      reason: describeFailingRoute(route),
      symptom: { kind: "errors", address: route.address, percentage },
    };
  }
  return undefined;
}

/**
 * Finds when the release's tasks began to serve.
 * @returns undefined if anything else may explain an outage since then
 */
function undisturbedStart(
  input: JudgingInput,
  { name }: WatchedService,
  { latest, unchanged }: Surroundings,
): ReleaseStart | undefined {
  const { related, view, watch } = input;
  let createdAtMs = Infinity;
  let readyAtMs = -Infinity;
  for (const service of related) {
    if (!watch.services.some((other) => other.name === service.frame.Name)) continue;
    const template = view.revision(service.id, service.revision)?.template;
    const isRestartedDatabase = service.frame.Name !== name && writtenMount(template) !== undefined;
    for (const task of activeTasks(view, service)) {
      if (task.updatedAtMs > watch.sinceMs) return undefined;
      createdAtMs = Math.min(createdAtMs, task.createdAtMs);
      readyAtMs = Math.max(readyAtMs, task.updatedAtMs + (isRestartedDatabase ? RECOVERY_MS : 0));
    }
  }
  if ((latest?.endedAtMs ?? -Infinity) + RECOVERY_MS > readyAtMs) return undefined;
  if (unchanged.some((service) => hasErrorsSince(input, service, readyAtMs))) return undefined;
  const { silenceMs } = livenessLimits(view.cluster()?.spec.Dispatcher);
  return {
    createdAtMs,
    readyAtMs,
    outageMinMs: Math.max(OUTAGE_MIN_MS, silenceMs + 2 * SECOND_MS),
  };
}
