/** Gives the services of a stack their default order of updates. */
import { DEFAULT_ORDER_FORMAT, withDefaultOrder } from "../../shared/model/default-order.js";
import { isRouted } from "../../shared/model/route.js";
import type { Client } from "../daemon/client.js";
import type { Project } from "./project.js";
import type { StackSpec } from "./specs/stack-spec.js";

/** Under a manager of an earlier release, a new task without room would wait for ever. */
export async function withDefaultOrders(
  client: Client,
  stack: StackSpec,
  { routedOrder }: Project,
): Promise<StackSpec> {
  if (routedOrder === undefined || !stack.services.some(({ spec }) => isRouted(spec))) return stack;
  const hasEarlierManager = (await client.request("GET /nodes")).some(
    ({ Description, ManagerStatus }) =>
      ManagerStatus && (Description.Release?.StateFormat ?? 1) < DEFAULT_ORDER_FORMAT,
  );
  if (hasEarlierManager) return stack;
  return {
    ...stack,
    services: stack.services.map((one) => ({ ...one, spec: withDefaultOrder(one.spec) })),
  };
}
