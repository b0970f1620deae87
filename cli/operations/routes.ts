/** Reads the routes of the cluster, and waits for those of services. */
import type { FloatingAddressStatus, RouteList } from "../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { SwarmSpec } from "../../shared/docker-api/swarm-spec.js";
import { routesOf } from "../../shared/model/route.js";
import { FORMER_ROUTER_IMAGE } from "../../shared/model/router.js";
import { chosenRouterImage } from "../../shared/model/settings/table/router.js";
import { printable } from "../../shared/printable-text.js";
import {
  areRoutesSettled,
  routeFailures,
  routerProblems,
  ROUTES_WAIT_MS,
  routesOfServices,
} from "../../shared/rollout/core/route-waits.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { PartialFailureError, UsageError } from "../errors.js";
import { unless } from "../optional-answer.js";
import { Poller } from "../output/progress/poller.js";

/** @throws UsageError if the daemon is of a release without routes */
export async function listRoutes(client: Client): Promise<RouteList> {
  const list = await unless("missing", client.request("GET /skep/v1/routes"));
  if (list === undefined) throw new UsageError("this manager has no routes yet: update its skepd");
  return list;
}

export function printRouterWarnings(
  { stderr }: Pick<CommandContext, "stderr">,
  list: RouteList | undefined,
): void {
  for (const warning of list?.Warnings ?? []) printLine(stderr, `WARNING: ${printable(warning)}`);
}

/** The image that the routers have with these settings. */
export function routerImage(spec: SwarmSpec, { DefaultImage }: RouteList): string {
  return chosenRouterImage(spec) ?? DefaultImage ?? FORMER_ROUTER_IMAGE;
}

export function floatingProblems(addresses: readonly FloatingAddressStatus[] = []): string[] {
  return addresses.flatMap(({ Address, Problems }) =>
    Problems.map((problem) => printable(`floating IP address ${Address}: ${problem}`)),
  );
}

/**
 * Warns of faulty certificate chains. The plan of a deployment cannot do that, because it is made
 * without the data of secrets.
 */
export async function warnOfChains(
  { client, stderr }: CommandContext,
  specs: readonly ServiceSpec[],
): Promise<void> {
  const users = specs.filter((spec) => routesOf(spec).some(({ tls }) => tls.kind === "own"));
  if (users.length === 0) return;
  const { Routes = [] } = (await unless("failed", client.request("GET /skep/v1/routes"))) ?? {};
  const own = Routes.filter(({ ServiceName }) => users.some(({ Name }) => Name === ServiceName));
  for (const warning of new Set(
    own
      .map(({ Certificate }) => Certificate.ChainWarning)
      .filter((chainWarning) => chainWarning !== undefined),
  ))
    printLine(stderr, `WARNING: ${printable(warning)}`);
}

/** Only the routes of these specs are awaited. If they have no routes, no request is made. */
export interface RouteWait {
  readonly specs: readonly (ServiceSpec | undefined)[];
  /** The ids or names of their services. */
  readonly services: readonly (string | undefined)[];
  readonly isQuiet: boolean;
}

/**
 * Prints the URLs, and warns of the routes that are not ready: their DNS records may come later.
 * @returns undefined without routes, and after Ctrl-C
 * @throws PartialFailureError if no router serves because of a failure, or Caddy refuses a route
 */
export async function waitForRoutes(
  context: CommandContext,
  wait: RouteWait,
): Promise<RouteList | undefined> {
  const { interrupted } = context;
  if (wait.specs.every((spec) => routesOf(spec).length === 0)) return undefined;
  const list = await settledRoutes(context, wait).catch((error: unknown) => {
    if (!interrupted.aborted) throw error;
  });
  if (list === undefined) return undefined;
  const failures = routeFailures(list);
  if (failures.length > 0)
    throw new PartialFailureError(failures.map((failure) => printable(failure)));
  reportRoutes(context, list, wait);
  return list;
}

/** Prints the warnings, and ends with the URLs. */
export function reportRoutes(
  context: CommandContext,
  list: RouteList,
  { isQuiet }: Pick<RouteWait, "isQuiet">,
): void {
  const { stderr, stdout } = context;
  const failing = list.FloatingAddresses?.filter(({ State }) => State === "failing");
  const warnings = [...routerProblems(list), ...floatingProblems(failing)];
  for (const { Certificate, Problems, State, URL } of list.Routes) {
    // The command has printed this warning before its wait.
    const problems = Problems.filter((problem) => problem !== Certificate.ChainWarning);
    const subject = State === "ready" ? URL : `${URL} is ${State}`;
    if (State !== "ready" || problems.length > 0)
      warnings.push(printable(`${subject}: ${problems.join("; ") || "see `skep route ls`"}`));
  }
  for (const warning of warnings) printLine(stderr, `WARNING: ${printable(warning)}`);
  printRouterWarnings(context, list);
  if (isQuiet) return;
  for (const { ServiceName, URL } of list.Routes)
    printLine(stdout, `${ServiceName} is routed at ${URL}`);
}

async function settledRoutes(context: CommandContext, wait: RouteWait): Promise<RouteList> {
  const { client, clock, stdout } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + ROUTES_WAIT_MS;
  for (let isAnnounced = wait.isQuiet; ; isAnnounced = true) {
    const list = routesOfServices(await listRoutes(client), wait.services);
    if (areRoutesSettled(list) || clock.nowMs() >= deadlineMs) return list;
    if (!isAnnounced) printLine(stdout, "Waiting for routers and certificates");
    poller.backOff();
    await poller.wait();
  }
}
