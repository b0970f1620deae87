/** Lets routers send a request to each route of a deployment. That needs no DNS record and no open port. */
import type { RouteList, RouteProbe, RouterStatus } from "../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { routesOf, routeUrl } from "../../shared/model/route.js";
import { isScheduled } from "../../shared/model/schedule.js";
import { isJob } from "../../shared/model/service.js";
import { printable } from "../../shared/printable-text.js";
import { type CommandContext, printLine } from "../context.js";
import { PartialFailureError } from "../errors.js";
import { isUnknownRoute } from "../optional-answer.js";
import { Poller } from "../output/progress/poller.js";
import { ofStack } from "./stack-objects.js";

/** Enough to notice hosts that cannot reach each other. */
const ROUTERS_TRIED = 3;
/** An application may answer 503 for a while after it has opened its port. */
const REPEAT_MS = 30_000;
const SERVER_ERROR = 500;

type Result = RouteProbe & { readonly host: string };

/** @throws PartialFailureError with the cause, at the first route that does not answer */
export async function tryRoutes(
  context: CommandContext,
  stack: string,
  list: RouteList,
): Promise<void> {
  // A service keeps its number of replicas if the file has none.
  const services = await context.client.request("GET /services", ofStack(stack));
  const urls = services
    .flatMap(({ ID, Spec }) => (list.Routes.some(({ ServiceID }) => ServiceID === ID) ? Spec : []))
    .filter(shouldAnswer)
    .flatMap(routesOf)
    .filter(({ target }) => target.kind === "tasks")
    .map(routeUrl);
  const routers = list.Routers.filter(
    ({ Health, State }) => State === "ready" && Health !== "unhealthy",
  ).slice(0, ROUTERS_TRIED);
  if (urls.length > 0 && routers.length === 0)
    throw new PartialFailureError(["no router is ready, so no route answers; see `skep route ls`"]);
  for (const url of urls) {
    const results = await Promise.all(routers.map((router) => probe(context, router, url)));
    const failures = causes(results.filter(({ Outcome }) => Outcome === "failed"));
    if (failures.length > 0)
      throw new PartialFailureError(
        failures.map((one) => printable(`${url} does not work ${one}`)),
      );
    const warning = warningOf(results);
    if (warning !== undefined) printLine(context.stderr, printable(`WARNING: ${url} ${warning}`));
  }
}

function shouldAnswer(spec: ServiceSpec): boolean {
  return spec.Mode?.Replicated?.Replicas !== 0 && !isJob(spec) && !isScheduled(spec);
}

async function probe(
  context: CommandContext,
  { Hostname: host, NodeID: id }: RouterStatus,
  url: string,
): Promise<Result> {
  const { client, clock } = context;
  const deadlineMs = clock.nowMs() + REPEAT_MS;
  const poller = new Poller(context);
  const ask = (): Promise<RouteProbe> =>
    client
      .request("GET /skep/v1/nodes/:id/route-probe", { id, query: { url } })
      .catch((error: unknown) => {
        if (!isUnknownRoute(error)) throw error;
        return { Outcome: "untried", Problem: "the manager has an earlier release of Skep" };
      });
  let known: RouteProbe | undefined;
  for (;;) {
    const result = await poller.observe(ask);
    // A failure stands until the route has answered.
    known = result?.Outcome === "untried" ? (known ?? result) : (result ?? known);
    if (known && (known.Outcome !== "failed" || clock.nowMs() >= deadlineMs))
      return { ...known, host };
    poller.adjustInterval("same");
    await poller.wait();
  }
}

/** An application may have no page at its root, and still work. */
function warningOf(results: readonly Result[]): string | undefined {
  if (results.every(({ Outcome }) => Outcome === "untried"))
    return `was not tried ${causes(results).join("; ")}`;
  const status = Math.max(...results.map(({ Status = 0 }) => Status));
  return status >= SERVER_ERROR ? `answers with the status ${status}` : undefined;
}

function causes(results: readonly Result[]): string[] {
  return [...new Set(results.map(({ Problem }) => Problem))].map((problem) => {
    const hosts = results.flatMap(({ host, Problem }) => (Problem === problem ? host : []));
    return `on ${hosts.join(", ")}: ${problem ?? ""}`;
  });
}
