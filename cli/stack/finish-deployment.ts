/** The end of a deployment or a rollback: where the stack answers, and whether it does. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { isRouted } from "../../shared/model/route.js";
import { isAddressJob } from "../../shared/model/schedule.js";
import { type CommandContext, printLine } from "../context.js";
import { waitForAddressJobs } from "../operations/address-jobs.js";
import { waitForRoutes, warnOfChains } from "../operations/routes.js";
import { unless } from "../optional-answer.js";
import { printAddresses, printRoutes } from "./addresses.js";
import { neededHostsLine } from "./needed-hosts.js";
import { tryRoutes } from "./try-routes.js";

interface DeployedStack {
  readonly stack: string;
  readonly specs: readonly ServiceSpec[];
  readonly isDetached: boolean;
  /** `routes` prints the URLs. `summary` adds the published ports, and the hosts that the stack needs. */
  readonly output: "summary" | "routes" | "quiet";
}

/** @throws PartialFailureError with the cause, if a route does not answer or an address job fails */
export async function finishDeployment(
  context: CommandContext,
  { isDetached, output, specs, stack }: DeployedStack,
): Promise<void> {
  if (output === "summary") await printAddresses(context, stack);
  await warnOfChains(context, specs);
  if (isDetached) {
    if (output === "summary") printRoutes(context, specs);
    return;
  }
  const services = specs.map(({ Name }) => Name);
  const wait = { specs, services, isQuiet: output === "quiet" };
  const routes = await waitForRoutes(context, wait);
  await waitForAddressJobs(context, wait);
  if (specs.some(isAddressJob)) context.interrupted.throwIfAborted();
  if (routes !== undefined) await tryRoutes(context, stack, routes);
  else if (specs.some(isRouted)) context.interrupted.throwIfAborted();
  if (output !== "summary") return;
  // The deployment has succeeded also without this advice, which earlier releases cannot give.
  const line = await unless("failed", neededHostsLine(context.client, stack, specs, routes));
  if (line !== undefined) printLine(context.stdout, line);
}
