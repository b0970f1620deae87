/** Deploys services around the one write that gives the requests of routes to other services. */
import { goDuration, NS_PER_MS } from "../../../shared/core/time.js";
import type { RouteList, RouteMove, RouteSwitch } from "../../../shared/docker-api/routes.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { requestsLimitMs } from "../../../shared/model/request-drain.js";
import { changedAfterSwitch } from "../../../shared/model/route-moves.js";
import { serviceName } from "../../../shared/model/service.js";
import { printable } from "../../../shared/printable-text.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { inspectService } from "../../operations/apply-update.js";
import { listRoutes } from "../../operations/routes.js";
import { Poller } from "../../output/progress/poller.js";
import { type DeployedService, type Ordered, rollOut, type RolloutOptions } from "../roll-out.js";
import { scopedName } from "../specs/stack-names.js";
import { ofStack } from "../stack-objects.js";
import { tryRoutes } from "../try-routes.js";

interface Deployment {
  readonly stack: string;
  /** That of the lease. */
  readonly id: string;
  readonly moves: readonly RouteMove[];
  readonly timeoutMs: number;
}

interface SwitchOptions<T extends Ordered>
  extends Deployment, Pick<RolloutOptions<T>, "progress" | "services"> {
  /** @param kept the addresses of the routes that it must still serve */
  deploy(service: T, kept: readonly string[]): Promise<DeployedService>;
  /** Removes the kept routes. */
  finish(service: T): Promise<void>;
}

/** With the names that the services have in the cluster. */
export function dependencyNames(
  stack: string,
  services: readonly Ordered[],
): Map<string, string[]> {
  const scoped = ({ name }: Pick<Ordered, "name">): string => scopedName(stack, name);
  return new Map(services.map((one) => [scoped(one), one.dependencies.map(scoped)]));
}

/** Lets both services of each move have its route, and chooses the one that gets the requests. */
export async function setServing(
  { client }: CommandContext,
  { id, moves, stack }: Deployment,
  Serving: RouteSwitch["Serving"],
): Promise<void> {
  if (moves.length === 0) return;
  await client.request("POST /skep/v1/stacks/:id/deployments/:deployment/routes", {
    id: stack,
    deployment: id,
    body: { Moves: [...moves], Serving },
  });
}

/** @throws PartialFailureError; if that happens before the new services answer, the former ones keep the requests */
export async function rollOutWithSwitch<T extends Ordered>(
  context: CommandContext,
  options: SwitchOptions<T>,
): Promise<void> {
  const { moves, services, stack } = options;
  const later = changedAfterSwitch(moves, dependencyNames(stack, services));
  const isLater = ({ name }: T): boolean => later.has(scopedName(stack, name));
  const keptBy = ({ name }: T): string[] =>
    moves.flatMap(({ Address, From }) => (From === scopedName(stack, name) ? Address : []));
  const [first, rest] = [services.filter((one) => !isLater(one)), services.filter(isLater)];
  try {
    await rollOut(context, {
      ...options,
      services: first,
      deploy: (one) => options.deploy(one, keptBy(one)),
    });
    await switchRoutes(context, options);
  } catch (error) {
    if (!(error instanceof PartialFailureError)) throw error;
    const stays = moves.map(({ Address, From }) => `The route ${Address} stays with ${From}.`);
    const advice = first
      .filter((one) => keptBy(one).length > 0)
      .map(
        ({ name }) =>
          `The new version of ${name} must serve its former routes until they move. If it cannot, deploy with --detach, which interrupts them.`,
      );
    throw new PartialFailureError([error.message, ...stays, ...advice]);
  }
  // The others may wait for a condition that these have not met yet, such as their completion.
  const awaited = new Set(rest.flatMap(({ dependencies }) => dependencies.map(({ name }) => name)));
  const again = first.filter((one) => keptBy(one).length > 0 || awaited.has(one.name));
  await rollOut(context, {
    ...options,
    services: [...again.map((one) => ({ ...one, dependencies: [] })), ...rest],
    async deploy(service) {
      if (isLater(service)) return await options.deploy(service, []);
      const before = await inspectService(context.client, scopedName(stack, service.name));
      if (keptBy(service).length > 0) await options.finish(service);
      return { id: before.ID, before };
    },
  });
}

async function switchRoutes(context: CommandContext, deployment: Deployment): Promise<void> {
  const { client, clock, interrupted, stdout } = context;
  const { moves, stack } = deployment;
  const services = await client.request("GET /services", ofStack(stack));
  const named = (side: RouteSwitch["Serving"]): Service[] =>
    services.filter(({ Spec }) => moves.some((move) => move[side] === Spec.Name));
  // An abort of the canaries would take the route away again.
  for (const { Spec, UpdateStatus } of named("To"))
    if (UpdateStatus?.Canaries !== undefined)
      throw new PartialFailureError([
        `an update holds at its canaries: run \`skep service promote ${serviceName(Spec)}\`, and deploy again`,
      ]);
  for (const { Address, To } of moves) printLine(stdout, `Moving route ${Address} to ${To}`);
  await setServing(context, deployment, "To");
  try {
    await tryRoutes(context, stack, await delivered(context, deployment));
  } catch (error) {
    if (error instanceof PartialFailureError) await setServing(context, deployment, "From");
    throw error;
  }
  // Routers count the requests only of services that have a route, so the whole limit passes.
  const limitMs = Math.max(
    0,
    ...named("From").map(({ Spec }) => requestsLimitMs(Spec.TaskTemplate)),
  );
  printLine(stdout, `Waiting ${goDuration(limitMs * NS_PER_MS)} for requests under way`);
  await clock.sleep(limitMs, interrupted);
}

/** @returns the routes of the new services, once all routers have them @throws PartialFailureError */
async function delivered(
  context: CommandContext,
  { moves, timeoutMs }: Deployment,
): Promise<RouteList> {
  const { client, clock } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + timeoutMs;
  for (;;) {
    const list = await poller.observe(() => listRoutes(client));
    const Routes =
      list?.Routes.filter((one) => moves.some(({ To }) => To === one.ServiceName)) ?? [];
    const pending = Routes.filter(({ Delivery }) => Delivery === "pending");
    const failures = Routes.flatMap((route) => {
      const isLate = pending.includes(route) && clock.nowMs() >= deadlineMs;
      return (isLate ? route.Problems : (route.Refusals ?? [])).map((one) =>
        printable(`${route.URL}: ${one}`),
      );
    });
    if (failures.length > 0) throw new PartialFailureError(failures);
    if (list !== undefined && pending.length === 0) return { ...list, Routes };
    await poller.wait();
  }
}
