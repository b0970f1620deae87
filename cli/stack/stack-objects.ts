/** Finds the objects of a stack by their label. */
import type { Config } from "../../shared/docker-api/config.js";
import type { Network } from "../../shared/docker-api/network.js";
import type { Secret } from "../../shared/docker-api/secret.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import type { Client } from "../daemon/client.js";
import { filterQuery, type Filters, withFilter } from "../flags/filter.js";

interface StackObjects {
  readonly services: Service;
  readonly networks: Network;
  readonly secrets: Secret;
  readonly configs: Config;
}

export function stackQuery(stack: string, filters: Filters = {}): string | undefined {
  return filterQuery(withFilter(filters, "label", `${STACK_LABEL}=${stack}`));
}

export function findStackObjects<Kind extends keyof StackObjects>(
  client: Client,
  kind: Kind,
  stack: string,
): Promise<StackObjects[Kind][]> {
  return client.call("GET", `/${kind}`, { query: { filters: stackQuery(stack) } });
}
