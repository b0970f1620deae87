/**
 * Generic resources of nodes and their tasks, computed from the store each time, independently of
 * the scheduler. A task holds its resources until its end has been reported.
 */
import type { StoreView } from "../../../manager/store/core/view.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { genericCapacity, genericDemand } from "../../../shared/model/generic-resources.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import type { GenericShare, Task } from "../../../shared/model/task.js";
import { holdersOn, roomSharedBy } from "./holdings.js";

/** The generic resources of this kind that tasks on the node hold. */
export function genericsOn(view: StoreView, nodeId: NodeId, kind: string): GenericShare[] {
  const holders = holdersOn(view, nodeId);
  const shareOf = (task: Task | undefined): GenericShare =>
    task?.generics?.find((share) => share.kind === kind) ?? { kind, count: 0 };
  return holders.map((task) => {
    const { count, names = [] } = shareOf(task);
    const shared = shareOf(roomSharedBy(task, holders));
    return {
      kind,
      count: Math.max(0, count - shared.count),
      names: names.filter((name) => shared.names?.includes(name) !== true),
    };
  });
}

/** Assigned generic resources that the node does not have. */
export function missingGenerics(view: StoreView, node: Node): readonly string[] {
  const capacity = new Map(genericCapacity(node).map((share) => [share.kind, share]));
  const kinds = new Set(
    holdersOn(view, node.id).flatMap(({ generics = [] }) => generics.map(({ kind }) => kind)),
  );
  return [...kinds].flatMap((kind) => {
    const have = capacity.get(kind);
    const held = genericsOn(view, node.id, kind);
    if (have?.names !== undefined) {
      const names = held.flatMap((share) => share.names ?? []);
      return names.filter((name) => have.names?.includes(name) !== true);
    }
    const count = held.reduce((sum, share) => sum + share.count, 0);
    return count > (have?.count ?? 0) ? [`${count} ${kind} of ${have?.count ?? 0}`] : [];
  });
}

/** Whether the node has the generic resources for another task of the template. */
export function hasGenericsFor(view: StoreView, node: Node, template: TaskSpec): boolean {
  const capacity = new Map(genericCapacity(node).map((share) => [share.kind, share]));
  return genericDemand(template).every(({ kind, count }) => {
    const have = capacity.get(kind);
    const held = genericsOn(view, node.id, kind);
    if (have?.names === undefined) {
      return count + held.reduce((sum, share) => sum + share.count, 0) <= (have?.count ?? 0);
    }
    const taken = new Set(held.flatMap((share) => share.names ?? []));
    return have.names.filter((name) => !taken.has(name)).length >= count;
  });
}
