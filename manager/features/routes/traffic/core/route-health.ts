/**
 * Decides which routes fail and which have recovered. A route changes its stored state only after
 * the checks have contradicted that state for a while. A new leader begins this wait again.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type { NodeId, ServiceId } from "../../../../../shared/model/ids.js";
import { routeAddress } from "../../../../../shared/model/route.js";
import type { RouterReport, ServedRoute } from "../../../../../shared/model/route-table.js";
import { isJob, type Service } from "../../../../../shared/model/service.js";
import { NO_TRAFFIC, type Traffic } from "../../../../../shared/model/traffic.js";
import type { Facts } from "../../../../../shared/records/record.js";
import type { RouteFailure } from "../../../../../shared/records/route-health.js";
import { servingNodes } from "../../../../networks/state/core/service-endpoints.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord, listRecords } from "../../../../store/records/core/read-records.js";
import { routerService } from "../../core/claimed-routes.js";

/**
 * A failure or a recovery must last this long. The restart of a task and the loss of a host are
 * over sooner.
 */
const LASTING_MS = 30 * SECOND_MS;
/** An update may stop the only task before the next one starts. */
const LASTING_IN_UPDATE_MS = 5 * MINUTE_MS;
/** On a quiet route, a few bad requests are no failure, however far apart they are. */
const FAILED_CHECKS_MIN = 5;
/**
 * A route fails and recovers at these shares of errors. The gap keeps it from doing both in turn.
 */
const FAILS_ABOVE = 0.5;
const RECOVERS_AT = 0.25;

export type Failure = Omit<RouteFailure, "routes">;

const NO_ROUTER: Failure = { cause: "routers", problem: "no router is running" };
const NO_TASK: Failure = { cause: "tasks", problem: "no task is ready" };
const CLOSED: Failure = { cause: "configuration", problem: "its secret or config cannot be used" };
const ERRORS: Failure = {
  cause: "errors",
  problem: "most of its recent requests got a status of 500 or above",
};

/** Consecutive checks of a route that contradict its stored state. */
export interface Streak {
  readonly of: Failure["cause"] | "recovery";
  readonly sinceMs: number;
  readonly checks: number;
}

export interface HealthInput {
  readonly view: StoreView;
  readonly routes: readonly ServedRoute[];
  readonly reportOf: (nodeId: NodeId) => RouterReport | undefined;
  /** The requests since the last check, by the address of the route. */
  readonly traffic: ReadonlyMap<string, Traffic>;
  /** The streaks of the last plan. */
  readonly streaks: ReadonlyMap<string, Streak>;
  /** Monotonic clock. */
  readonly nowMs: number;
}

export interface HealthPlan {
  /**
   * All records that should exist. For an unchanged record, the value is the stored object itself.
   */
  readonly records: Map<ServiceId, Facts<"route-health">>;
  readonly streaks: Map<string, Streak>;
}

interface RouteCheck {
  /** What is wrong with the route, whatever its requests show. */
  readonly fault: Failure | undefined;
  readonly traffic: Traffic;
  readonly streak: Streak | undefined;
  readonly nowMs: number;
}

interface RouteState {
  readonly failure?: Failure;
  readonly streak?: Streak;
}

export function planRouteHealth(input: HealthInput): HealthPlan {
  const { nowMs, streaks, traffic, view } = input;
  const plan: HealthPlan = { records: new Map(), streaks: new Map() };
  const routers = readRouters(input);
  for (const [service, routes] of watchedServices(input)) {
    const before = findRecord(view, "route-health", service.id)?.facts;
    const hasTask = servingNodes(view, service).length > 0;
    const faults = new Map(
      routes.map((route) => [routeAddress(route), faultOf(route, { ...routers, hasTask })]),
    );
    const isStarting = [...faults.values()].some(
      (fault) => fault === NO_ROUTER || fault === NO_TASK,
    );
    if (before === undefined && isStarting) continue;
    const stored = failuresByRoute(before);
    const failing = new Map<string, Failure>();
    for (const [address, fault] of faults) {
      const former = stored.get(address);
      const check = {
        fault,
        traffic: traffic.get(address) ?? NO_TRAFFIC,
        streak: streaks.get(address),
        nowMs,
      };
      const { failure, streak } = former
        ? checkFailing(check, former, routers)
        : checkWorking(check, service);
      if (failure) failing.set(address, failure);
      if (streak) plan.streaks.set(address, streak);
    }
    const left = [...stored.keys()].filter((address) => !failing.has(address));
    const isUnchanged = before !== undefined && left.length === 0 && failing.size === stored.size;
    const recovered = left.filter((address) => faults.has(address));
    plan.records.set(service.id, isUnchanged ? before : { failures: grouped(failing), recovered });
  }
  return plan;
}

export function failuresByRoute(facts: Facts<"route-health"> | undefined): Map<string, Failure> {
  return new Map(
    facts?.failures.flatMap(({ routes, ...failure }) =>
      routes.map((route) => [route, failure] as const),
    ),
  );
}

/** The stored failures of all services, by the address of the route. */
export function failingRoutes(view: StoreView): ReadonlyMap<string, Failure> {
  return new Map(
    listRecords(view, "route-health").flatMap(({ facts }) => [...failuresByRoute(facts)]),
  );
}

function checkWorking(check: RouteCheck, { update }: Service): RouteState {
  const { errors, requests } = check.traffic;
  const failure = check.fault ?? (errors > requests * FAILS_ABOVE ? ERRORS : undefined);
  if (failure === undefined)
    return requests === 0 && check.streak?.of === "errors" ? { streak: check.streak } : {};
  const streak = extended(check, failure.cause);
  const isUpdating =
    (update?.state === "updating" && update.canaryFrom === undefined) ||
    update?.state === "rollback_started";
  const lastingMs = failure === NO_TASK && isUpdating ? LASTING_IN_UPDATE_MS : LASTING_MS;
  const hasLasted = check.nowMs - streak.sinceMs >= lastingMs && streak.checks >= FAILED_CHECKS_MIN;
  return hasLasted ? { failure } : { streak };
}

/** A route without requests, or without a router's report, does not count as recovered. */
function checkFailing(check: RouteCheck, failure: Failure, { hasReport }: Routers): RouteState {
  const { errors, requests } = check.traffic;
  const isUntried = failure.cause === "errors" && requests === 0 && check.streak?.of !== "recovery";
  const isUnreported = failure.cause === "configuration" && !hasReport;
  if (check.fault || errors > requests * RECOVERS_AT || isUntried || isUnreported)
    return { failure };
  const streak = extended(check, "recovery");
  return check.nowMs - streak.sinceMs >= LASTING_MS ? {} : { failure, streak };
}

function extended({ nowMs, streak }: RouteCheck, of: Streak["of"]): Streak {
  return streak?.of === of
    ? { ...streak, checks: streak.checks + 1 }
    : { of, sinceMs: nowMs, checks: 1 };
}

interface Routers {
  readonly hasRouter: boolean;
  readonly hasReport: boolean;
  /** Set if no router accepts the table. */
  readonly problem: string | undefined;
  readonly refused: ReadonlyMap<string, string>;
}

function readRouters({ reportOf, view }: HealthInput): Routers {
  const service = routerService(view);
  const reports = service === undefined ? [] : servingNodes(view, service).map(reportOf);
  const refused = reports.flatMap((report) => report?.refused ?? []);
  return {
    hasRouter: reports.length > 0,
    hasReport: reports.some((report) => report !== undefined),
    problem: reports.every((report) => report?.problem) ? reports[0]?.problem : undefined,
    refused: new Map(refused.map(({ address, problem }) => [address, problem])),
  };
}

function faultOf(
  route: ServedRoute,
  { hasRouter, hasTask, problem, refused }: Routers & { readonly hasTask: boolean },
): Failure | undefined {
  if (!hasRouter) return NO_ROUTER;
  if (route.target.kind === "tasks" && !hasTask) return NO_TASK;
  if (route.target.kind === "closed") return CLOSED;
  if (problem !== undefined)
    return { cause: "configuration", problem: `no router can be configured: ${problem}` };
  const refusal = refused.get(routeAddress(route));
  return refusal === undefined
    ? undefined
    : { cause: "configuration", problem: `Caddy refuses ${refusal}` };
}

/**
 * Jobs, and services that are scaled to zero, have no tasks on purpose. A route in maintenance may
 * have none.
 */
function watchedServices({ routes, view }: HealthInput): Map<Service, ServedRoute[]> {
  const services = new Map<Service, ServedRoute[]>();
  for (const route of routes) {
    const service = view.service(route.serviceId);
    if (
      service === undefined ||
      isJob(service.frame) ||
      service.frame.Mode?.Replicated?.Replicas === 0
    )
      continue;
    if (!services.has(service)) services.set(service, []);
    if (route.maintenanceId === undefined) services.get(service)?.push(route);
  }
  return services;
}

/** The thousand routes of a service usually fail for one reason, which is stored once. */
function grouped(failing: ReadonlyMap<string, Failure>): RouteFailure[] {
  const groups = new Map<string, RouteFailure>();
  for (const [address, failure] of failing) {
    const group = groups.get(failure.problem) ?? { ...failure, routes: [] };
    group.routes.push(address);
    groups.set(failure.problem, group);
  }
  return [...groups.values()];
}
