/** The order in which a task's networks are searched for a name. It depends on no id. */
import type { NetworkCreateRequest } from "../docker-api/network.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { networkName } from "./network.js";
import { ONE_OFF_STACK_LABEL } from "./one-off.js";
import type { Labels } from "./settings/setting.js";
import { STACK_LABEL } from "./stack.js";

type NamedNetwork = Pick<NetworkCreateRequest, "Labels" | "Name">;

/** @param labels are those of the task's service; undefined for a task that outlives its service */
export function stackOfTask(
  labels: Labels | undefined,
  template: TaskSpec | undefined,
): string | undefined {
  const ofService = labels?.[STACK_LABEL] ?? labels?.[ONE_OFF_STACK_LABEL];
  return ofService ?? template?.ContainerSpec?.Labels?.[STACK_LABEL];
}

export function isOwnNetwork(network: NamedNetwork, stack: string | undefined): boolean {
  return stack !== undefined && network.Labels?.[STACK_LABEL] === stack;
}

/**
 * The stack's private networks come first, then its other networks, then those of others. Within
 * each kind, the names are in alphabetical order.
 */
export function byLookupOrder(
  stack: string | undefined,
): (a: NamedNetwork, b: NamedNetwork) => number {
  const isOwn = (network: NamedNetwork): boolean => isOwnNetwork(network, stack);
  // A stack gives a network a name without its prefix so that other stacks can join it.
  const isPrivate = (network: NamedNetwork): boolean =>
    isOwn(network) && networkName(network).startsWith(`${stack ?? ""}_`);
  return (a, b) => {
    if (isPrivate(a) !== isPrivate(b)) return isPrivate(a) ? -1 : 1;
    if (isOwn(a) !== isOwn(b)) return isOwn(a) ? -1 : 1;
    return networkName(a) < networkName(b) ? -1 : 1;
  };
}
