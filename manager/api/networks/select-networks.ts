/** The filters of network lists, applied as Docker's engine does to its own networks. */
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { Filters } from "../lookup/core/filters.js";
import { passes, passesKeyword, passesLabels } from "../lookup/core/filters.js";
import { matchesPattern } from "./match-pattern.js";

export const NETWORK_FILTERS = [
  "dangling",
  "driver",
  "id",
  "label",
  "name",
  "scope",
  "type",
] as const;

/** The fields that the filters compare. */
export interface ListedNetwork {
  readonly Id: string;
  readonly Name: string;
  readonly Driver?: string;
  readonly Scope?: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

interface Traits {
  readonly type: "builtin" | "custom";
  /** Evaluated only if the filters ask for it. */
  readonly isUsed: () => boolean;
}

/** @throws MalformedRequestError */
export function checkNetworkFilters(filters: Filters): void {
  for (const value of filters.get("dangling") ?? []) parseFlag(value);
  for (const value of filters.get("type") ?? [])
    if (!["builtin", "custom"].includes(value))
      throw new MalformedRequestError(`invalid filter 'type=${value}'`);
}

/** @throws MalformedRequestError */
export function passesNetworkFilters(
  filters: Filters,
  network: ListedNetwork,
  { type, isUsed }: Traits,
): boolean {
  return (
    passes(filters, "id", (pattern) => matchesPattern(pattern, network.Id)) &&
    passes(filters, "name", (pattern) => matchesPattern(pattern, network.Name)) &&
    passes(filters, "driver", (driver) => driver === network.Driver) &&
    passes(filters, "scope", (scope) => scope === network.Scope) &&
    passesKeyword(filters, "type", type) &&
    passesLabels(filters, "label", network.Labels ?? {}) &&
    passes(filters, "dangling", (value) => parseFlag(value) === (type === "custom" && !isUsed()))
  );
}

/** The values that Docker accepts. */
function parseFlag(value: string): boolean {
  if (["1", "true"].includes(value)) return true;
  if (["0", "false"].includes(value)) return false;
  throw new MalformedRequestError(`invalid filter 'dangling=${value}'`);
}
