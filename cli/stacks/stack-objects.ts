/** Finds the objects of a stack by their label. */
import { ONE_OFF_STACK_LABEL } from "../../shared/model/one-off.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import type { Query } from "../../shared/route-request.js";
import { filterQuery, type Filters, withFilter } from "../flags/filter.js";

export function stackQuery(stack: string, filters: Filters = {}): string | undefined {
  return filterQuery(withFilter(filters, "label", `${STACK_LABEL}=${stack}`));
}

/** The options of a request that lists only the objects of this stack. */
export function ofStack(stack: string): { readonly query: Query } {
  return { query: { filters: stackQuery(stack) } };
}

/**
 * The options of a request that lists the cluster's networks, or those of one stack. Unlike a list
 * with the host's own networks, it is answered while the host's engine is down.
 */
export function clusterNetworks(stack?: string): { readonly query: Query } {
  const filters = { scope: ["swarm"] };
  return {
    query: { filters: stack === undefined ? filterQuery(filters) : stackQuery(stack, filters) },
  };
}

/** The options of a request that lists the temporary services of the stack's one-off tasks. */
export function oneOffsOf(stack: string): { readonly query: Query } {
  return { query: { filters: filterQuery({ label: [`${ONE_OFF_STACK_LABEL}=${stack}`] }) } };
}
