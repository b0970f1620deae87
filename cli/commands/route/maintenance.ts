/** `skep route maintenance`: shows visitors a page instead of the application, and waits until all routers do. */
import { isIP } from "node:net";

import { NS_PER_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { RouteMaintenanceRequest, RouteStatus } from "../../../shared/docker-api/routes.js";
import { addressOf } from "../../../shared/model/route.js";
import { printable } from "../../../shared/printable-text.js";
import { ROUTES_WAIT_MS } from "../../../shared/rollout/core/route-waits.js";
import { ANY_ARGUMENTS, type CommandGroup, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { positiveDuration } from "../../flags/amounts.js";
import { namesOf } from "../../flags/completion-sources.js";
import { list, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { listRoutes } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { impliedStack } from "../../stacks/short-names.js";

const SHARED = {
  synopsis: "[OPTIONS] [HOST[/PATH]|SERVICE...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("service"),
};

const SHARED_FLAGS = {
  all: toggle("Select all routes of the cluster"),
  detach: toggle("Exit immediately instead of waiting for the routers", { short: "d" }),
};

const onCommand = defineCommand({
  ...SHARED,
  name: "on",
  summary: "Show a maintenance page on routes, by default on those of this project",
  flags: {
    ...SHARED_FLAGS,
    allow: list("Let the clients of this address or range reach the application"),
    page: { ...text("File with the page as HTML"), completion: { kind: "files" } },
    "retry-after": positiveDuration("Ask clients to return after this time (default 5m)"),
  },
  async run(context, { args, flags }) {
    const { allow = [], page, "retry-after": retryAfterNs } = flags;
    await change(context, flags, {
      State: "on",
      ...(await selection(context, args, flags)),
      Allow: allow.map(asRange),
      ...(page !== undefined && { Page: context.readText(page) }),
      ...(retryAfterNs !== undefined && {
        RetryAfterSeconds: Math.ceil(retryAfterNs / NS_PER_MS / SECOND_MS),
      }),
    });
  },
});

const offCommand = defineCommand({
  ...SHARED,
  name: "off",
  summary: "End the maintenance of routes, by default of those of this project",
  flags: SHARED_FLAGS,
  async run(context, { args, flags }) {
    await change(context, flags, { State: "off", ...(await selection(context, args, flags)) });
  },
});

export const maintenanceGroup: CommandGroup = {
  kind: "group",
  name: "maintenance",
  summary: "Show visitors a maintenance page instead of the application",
  load: () => Promise.resolve([offCommand, onCommand]),
};

/** @throws UsageError */
async function selection(
  context: CommandContext,
  names: readonly string[],
  { all = false }: { readonly all?: boolean | undefined },
): Promise<Pick<RouteMaintenanceRequest, "All" | "Names" | "Stack">> {
  if (all && names.length > 0) throw new UsageError("give either names or --all");
  if (all) return { All: true };
  if (names.length > 0) return { Names: [...names] };
  const stack = await impliedStack(context);
  if (stack === undefined)
    throw new UsageError("name a route or a service, give --all, or run this in a project");
  return { Stack: stack };
}

function asRange(given: string): string {
  if (isIP(given) === 0) return given;
  return `${given}/${given.includes(":") ? 128 : 32}`;
}

/** @throws PartialFailureError if a router does not follow */
async function change(
  context: CommandContext,
  { detach = false }: { readonly detach?: boolean | undefined },
  body: RouteMaintenanceRequest,
): Promise<void> {
  const { client, stdout } = context;
  const request = client.request("POST /skep/v1/routes/maintenance", { body });
  const answer = await unless("missing", request);
  if (answer === undefined)
    throw new UsageError("the managers have no maintenance pages yet: update their skepd");
  const routes = detach ? [] : await waitForRouters(context, new Set(answer.Addresses));
  const failures = routes.filter((route) => !isFollowed(route));
  const failed = new Set(failures.map(({ URL }) => addressOf(URL)));
  const outcome = describeOutcome(body);
  for (const address of answer.Addresses)
    if (!failed.has(address)) printLine(stdout, `${address} ${outcome}`);
  if (failures.length > 0)
    throw new PartialFailureError(
      failures.map(({ Problems, URL }) => printable(`${URL}: ${Problems.join("; ")}`)),
    );
}

/** A second `on` replaces the page and the allowed clients, so the line names both. */
function describeOutcome({ Allow = [], Page, State }: RouteMaintenanceRequest): string {
  if (State === "off") return "is not in maintenance";
  const clients = Allow.length === 0 ? "all clients" : `all clients except ${Allow.join(", ")}`;
  return `is in maintenance: ${clients} get ${Page === undefined ? "the default" : "your"} page`;
}

async function waitForRouters(
  context: CommandContext,
  addresses: ReadonlySet<string>,
): Promise<RouteStatus[]> {
  const { client, clock } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + ROUTES_WAIT_MS;
  for (;;) {
    const { Routes } = await listRoutes(client);
    const routes = Routes.filter(({ URL }) => addresses.has(addressOf(URL)));
    const isPending = routes.some(({ Delivery }) => Delivery === "pending");
    if (!isPending || clock.nowMs() >= deadlineMs) return routes;
    poller.backOff();
    await poller.wait();
  }
}

function isFollowed({ Delivery, Maintenance }: RouteStatus): boolean {
  return Delivery !== "pending" && Maintenance?.IgnoredBy === undefined;
}
