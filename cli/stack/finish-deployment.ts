/** The end of a deployment or a rollback: where the stack answers, and whether it does. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { CommandContext } from "../context.js";
import { waitForRoutes } from "../operations/routes.js";
import { printAddresses, printRoutes } from "./addresses.js";

interface DeployedStack {
  readonly stack: string;
  readonly specs: readonly ServiceSpec[];
  readonly isDetached: boolean;
  /** `routes` prints the URLs. `summary` adds the published ports, and the hosts that the stack needs. */
  readonly output: "summary" | "routes" | "quiet";
}

/** @throws PartialFailureError with the cause, if a route does not answer */
export async function finishDeployment(
  context: CommandContext,
  { isDetached, output, specs, stack }: DeployedStack,
): Promise<void> {
  if (output === "summary") await printAddresses(context, stack);
  if (isDetached) {
    if (output === "summary") printRoutes(context, specs);
    return;
  }
  const services = specs.map(({ Name }) => Name);
  await waitForRoutes(context, { specs, services, isQuiet: output === "quiet" });
}
