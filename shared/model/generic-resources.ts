/**
 * Generic resources: user-defined resources that nodes have and tasks reserve. A node has a number
 * of a kind (`ssd=4`) or lists each one by name (`gpu=UUID1`). A task reserves a number of them and
 * receives the names of those assigned to it.
 */
import type { GenericResource } from "../docker-api/resources.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import type { Node } from "./node.js";
import type { GenericShare } from "./task.js";

/** The number of resources of a kind that a task reserves. Lists are ordered by kind. */
export type GenericDemand = Pick<GenericShare, "kind" | "count">;

export function genericDemand(template: TaskSpec): readonly GenericDemand[] {
  const reserved = template.Resources?.Reservations?.GenericResources;
  return reserved === undefined ? [] : genericShares(reserved).filter(({ count }) => count > 0);
}

export function genericCapacity(node: Node): readonly GenericShare[] {
  const resources = node.description?.Resources?.GenericResources;
  return resources === undefined ? [] : genericShares(resources);
}

/** One share of each kind, ordered by kind. */
export function genericShares(resources: readonly GenericResource[]): readonly GenericShare[] {
  const shares = new Map<string, GenericShare>();
  for (const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } of resources) {
    const kind = named?.Kind ?? discrete?.Kind ?? "";
    const before = shares.get(kind) ?? { kind, count: 0 };
    shares.set(kind, added(before, named?.Value, discrete?.Value ?? 0));
  }
  return [...shares.values()].sort((a, b) => (a.kind < b.kind ? -1 : 1));
}

function added(before: GenericShare, name: string | undefined, count: number): GenericShare {
  const { kind, names = [] } = before;
  if (name === undefined) return { ...before, count: before.count + count };
  return { kind, count: before.count + 1, names: [...names, name] };
}

/** The API's format, with one entry for each named resource. */
export function genericResources(shares: readonly GenericShare[]): GenericResource[] {
  return shares.flatMap(({ kind, count, names }): GenericResource[] =>
    names === undefined
      ? [{ DiscreteResourceSpec: { Kind: kind, Value: count } }]
      : names.map((name) => ({ NamedResourceSpec: { Kind: kind, Value: name } })),
  );
}
