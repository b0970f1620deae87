/** The stages that move routes between services, and that show whether the routes of a stack answer. */
import { goDuration, NS_PER_MS } from "../../../../../shared/core/time.js";
import type { LogLine } from "../../../../../shared/docker-api/operation.js";
import { canaryRevision } from "../../../../../shared/model/canary.js";
import { requestsLimitMs } from "../../../../../shared/model/request-drain.js";
import { type Route, routeAddress, routesOf, routeUrl } from "../../../../../shared/model/route.js";
import {
  isNewRejection,
  REJECTED_REQUEST,
  type RouteAnswer,
} from "../../../../../shared/model/route-answers.js";
import { isScheduled } from "../../../../../shared/model/schedule.js";
import { isJob, type Service } from "../../../../../shared/model/service.js";
import { shortName } from "../../../../../shared/model/stack.js";
import {
  addressJobFailures,
  areAddressJobsSettled,
  areRoutesSettled,
  routeFailures,
  ROUTES_WAIT_MS,
  routesOfServices,
} from "../../../../../shared/rollout/core/route-waits.js";
import { fail } from "../../../../leader/operations/core/step.js";
import { answerOfService } from "../../../../orchestration/orchestrator/core/expected-answers.js";
import type { StoreView } from "../../../../store/core/view.js";
import { routerService } from "../../../routes/core/claimed-routes.js";
import { planRouteFailure } from "./blame.js";
import {
  type DeploymentStep,
  failAndKeep,
  nextStage,
  type RouterProbe,
  ROUTINE_WAIT_MS,
  type StageInput,
  waitedMs,
  waitFor,
} from "./deployment-step.js";
import { type Action, type RouteStage, stagedServices } from "./stage.js";

/** A route is tried through this many routers, which is enough to notice hosts that cannot reach each other. */
const ROUTERS_TRIED = 3;
const CLIENT_ERROR = 400;
const SERVER_ERROR = 500;

export function planRouteStage(input: StageInput, stage: RouteStage): DeploymentStep {
  switch (stage.kind) {
    case "switch-routes":
      return planSwitch(input);
    case "await-delivery":
      return awaitDelivery(input);
    case "await-requests":
      return awaitRequests(input);
    case "await-routes": {
      const list = routesOfServices(input.routes(), stage.services);
      const lacksRouter = list.Routers.every(({ State }) => State !== "ready");
      // After a reboot, the routers count as failing until they have restarted.
      const mayReturn = lacksRouter && !hasNewRouter(input);
      if ((mayReturn || !areRoutesSettled(list)) && waitedMs(input) < ROUTES_WAIT_MS)
        return waitFor(input, "for routers and certificates");
      const failures = routeFailures(list);
      if (failures.length > 0 && lacksRouter) return failWithoutRouter(input, failures.join("\n"));
      if (failures.length > 0) return planRouteFailure(input, failures, stage.services);
      return nextStage(input);
    }
    case "await-address-jobs": {
      const list = routesOfServices(input.routes(), stage.services);
      if (!areAddressJobsSettled(list, waitedMs(input))) return waitFor(input, "for address jobs");
      const failures = addressJobFailures(list);
      const isChanged = stagedServices(input.plan.stages).some(
        ({ name, write }) => write !== "keep" && stage.services.includes(name),
      );
      if (failures.length > 0 && !isChanged)
        return failAndKeep(failures.join("\n"), "the deployment has not changed the address jobs");
      failWith(failures);
      return nextStage(input);
    }
    case "try-routes":
      return tryRoutes(input, stage.services);
  }
}

/** If a deployment ends before the new services have answered, the former ones keep the requests. */
export function unfinishedSwitch({
  operation,
  plan,
  state,
}: StageInput): { readonly action: Action; readonly lines: readonly string[] } | undefined {
  const { moves, stages } = plan;
  if (state.stage >= stages.findIndex(({ kind }) => kind === "await-requests")) return undefined;
  const advice = stagedServices(stages)
    .filter(({ keptRoutes = [] }) => keptRoutes.length > 0)
    .map(
      ({ name }) =>
        `The new version of ${shortName(operation.Subject, name)} must serve its former routes until they move. If it cannot, deploy with --detach, which interrupts them.`,
    );
  return {
    action: { kind: "serve-routes", change: { Moves: [...moves], Serving: "From" } },
    lines: [
      ...moves.map(({ Address, From }) => `The route ${Address} stays with ${From}.`),
      ...advice,
    ],
  };
}

function planSwitch(input: StageInput): DeploymentStep {
  const { moves } = input.plan;
  // An abort of the canaries would take the route away again.
  const held = moves.find(({ To }) => canaryRevision(input.view.serviceByName(To)) !== undefined);
  if (held !== undefined) {
    const message = `an update holds at its canaries: run \`skep service promote ${held.To}\`, and deploy again`;
    return failAndKeep(message, "the canaries wait for a decision");
  }
  return nextStage(input, {
    action: { kind: "serve-routes", change: { Moves: [...moves], Serving: "To" } },
    log: moves.map(({ Address, To }) => ({ Text: `Moving route ${Address} to ${To}` })),
  });
}

function awaitDelivery(input: StageInput): DeploymentStep {
  const { Routes } = routesOfServices(
    input.routes(),
    input.plan.moves.map(({ To }) => To),
  );
  failWith(
    Routes.flatMap(({ Refusals = [], URL }) => Refusals.map((refusal) => `${URL}: ${refusal}`)),
  );
  const pending = Routes.filter(({ Delivery }) => Delivery === "pending");
  if (pending.length === 0) return nextStage(input);
  if (waitedMs(input) >= input.state.timeoutMs)
    failWith(
      pending.map(
        ({ Problems, URL }) => `${URL}: ${Problems.join("; ") || "not all routers have it"}`,
      ),
    );
  return waitFor(input, "until all routers have the moved routes");
}

/** Waits for the requests that the former services still answer. Routers no longer count these requests, so the wait lasts for the whole limit. */
function awaitRequests(input: StageInput): DeploymentStep {
  const { plan, view } = input;
  const former = presentServices(
    view,
    plan.moves.map(({ From }) => From),
  );
  const limitMs = Math.max(
    0,
    ...former.map(({ id, revision }) => requestsLimitMs(view.revision(id, revision)?.template)),
  );
  if (waitedMs(input) >= limitMs) return nextStage(input);
  return waitFor(input, `${goDuration(limitMs * NS_PER_MS)} for requests under way`);
}

/** Lets routers send a request to each route. This works without a DNS record and without an open port. */
function tryRoutes(input: StageInput, services: readonly string[]): DeploymentStep {
  const routes = presentServices(input.view, services)
    .map(({ frame }) => frame)
    .filter(
      (frame) => frame.Mode?.Replicated?.Replicas !== 0 && !isJob(frame) && !isScheduled(frame),
    )
    .flatMap(routesOf)
    .filter(({ target }) => target.kind === "tasks");
  const allRouters = input.routes().Routers;
  const routers = allRouters.filter(
    ({ Health, State }) => State === "ready" && Health !== "unhealthy",
  );
  const log: LogLine[] = [];
  for (const route of routes) {
    const url = routeUrl(route);
    const name = `probe ${input.state.stage} ${input.state.retriedAtMs ?? 0} ${url}`;
    const result = input.results.get(name);
    if (result === undefined && routers.length > 0)
      return {
        kind: "effect",
        name,
        effect: { kind: "probe", url, routers: routers.slice(0, ROUTERS_TRIED) },
      };
    if (result === undefined) {
      // A new leader has no reports of the routers yet.
      if (routerService(input.view) !== undefined && waitedMs(input) < ROUTINE_WAIT_MS)
        return waitFor(input, "for a router");
      return failWithoutRouter(
        input,
        "no router is ready, so no route answers; see `skep route ls`",
      );
    }
    const probes = result.probes ?? fail(`${url} was not tried: ${result.error?.message ?? ""}`);
    // The loss of a router's host says nothing about the release.
    const failed = probes.filter(
      ({ host, Outcome }) =>
        Outcome === "failed" && allRouters.some(({ Hostname }) => Hostname === host),
    );
    const failures = causes(failed).map((cause) => `${url} does not work ${cause}`);
    if (failures.length > 0) return planRouteFailure(input, failures, services);
    const regression = regressionOfMovedRoute(input, route, probes);
    if (regression !== undefined) return planRouteFailure(input, [regression], services);
    const warning = warningOf(probes) ?? lostPageWarning(input, services, route);
    if (warning !== undefined) log.push({ Text: `WARNING: ${url} ${warning}`, IsWarning: true });
  }
  return nextStage(input, { log });
}

/** The release is at fault only if it has brought the cluster's first route, or if its routes could not move. */
function failWithoutRouter(input: StageInput, message: string): DeploymentStep {
  if (hasNewRouter(input) || input.plan.moves.length > 0) fail(message);
  return failAndKeep(message, "the release has not changed the routers");
}

function hasNewRouter({ operation, view }: StageInput): boolean {
  const router = routerService(view);
  return router === undefined || router.createdAtMs >= Date.parse(operation.StartedAt);
}

/**
 * Finds out whether a route answers worse with its new service than with the former service. The check of readiness
 * does not cover this, because a route may move to tasks that already run.
 */
function regressionOfMovedRoute(
  { operation, plan, view }: StageInput,
  route: Route,
  probes: readonly RouterProbe[],
): string | undefined {
  const move = plan.moves.find(({ Address }) => Address === routeAddress(route));
  if (move === undefined || operation.Kind === "rollback") return undefined;
  const former = answerOfService(view, move.From, move.Address);
  if (former === undefined) return undefined;
  const error = probes.find(
    ({ Status = 0 }) => Status >= SERVER_ERROR || isNewRejection(Status, former.status),
  )?.Status;
  if (error === undefined) return undefined;
  return `${routeUrl(route)} answers ${error} with ${move.To}, and it answered ${former.status} with ${move.From}`;
}

/** Warns of a route that was not tried or answers with an error. A 404 is no error here, because an application may have no page at its root. */
function warningOf(probes: readonly RouterProbe[]): string | undefined {
  if (probes.every(({ Outcome }) => Outcome === "untried" || Outcome === "failed"))
    return `was not tried ${causes(probes).join("; ")}`;
  const status = Math.max(...probes.map(({ Status = 0 }) => Status));
  if (REJECTED_REQUEST.includes(status))
    return `answers with the status ${status}: check that the application accepts this host name`;
  if (status >= SERVER_ERROR) return `answers with the status ${status}`;
  const final = Math.max(...probes.map(({ FinalStatus = 0 }) => FinalStatus));
  if (final >= SERVER_ERROR) return `redirects to a page that answers with the status ${final}`;
  return undefined;
}

/** A release may mean to remove a page or to ask for a login, so this fails nothing. */
function lostPageWarning(
  { operation, view }: StageInput,
  services: readonly string[],
  route: Route,
): string | undefined {
  const statusIn = (answers: readonly RouteAnswer[] = []): number | undefined =>
    answers.find(({ address }) => address === routeAddress(route))?.status;
  const newTasks = presentServices(view, services)
    .flatMap(({ id }) => view.tasksOfService(id))
    .filter(({ createdAtMs }) => createdAtMs >= Date.parse(operation.StartedAt));
  for (const task of newTasks) {
    const before = statusIn(task.expectedAnswers);
    const status = statusIn(task.status.answers);
    if (before === undefined || status === undefined) continue;
    if (before < CLIENT_ERROR && status >= CLIENT_ERROR)
      return `answers with the status ${status}, and the version before answered ${before}`;
  }
  return undefined;
}

function causes(probes: readonly RouterProbe[]): string[] {
  return [...new Set(probes.map(({ Problem }) => Problem))].map((problem) => {
    const hosts = probes.filter(({ Problem }) => Problem === problem).map(({ host }) => host);
    return `on ${hosts.join(", ")}: ${problem ?? ""}`;
  });
}

function presentServices(view: StoreView, names: readonly string[]): Service[] {
  return [...new Set(names)]
    .map((name) => view.serviceByName(name))
    .filter((service) => service !== undefined);
}

function failWith(failures: readonly string[]): void {
  if (failures.length > 0) fail(failures.join("\n"));
}
