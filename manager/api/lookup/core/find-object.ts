/**
 * Resolves a reference such as `web` in Docker's order: exact id, then exact name, then unique id
 * prefix.
 */
import {
  AmbiguousError,
  NotFoundError,
  type ObjectKind,
} from "../../../../shared/errors/cluster-error.js";
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { isRemoved, type Network } from "../../../../shared/model/network.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { Config, Secret } from "../../../../shared/model/secret.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { slotName } from "../../../orchestration/explain/core/task-name.js";
import { groupBySlot, latestTask } from "../../../orchestration/orchestrator/core/slot.js";
import { taskName } from "../../../store/core/task-name.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * Ignores removed networks.
 * @throws NotFoundError, AmbiguousError
 */
export function findNetwork(view: StoreView, reference: string): Network {
  const present = view.networks().filter((network) => !isRemoved(network));
  return (
    present.find(({ id }) => id === reference) ??
    view.networkByName(reference) ??
    onlyWithPrefix("network", reference, present)
  );
}

/** @throws NotFoundError, AmbiguousError */
export function findService(view: StoreView, reference: string): Service {
  return (
    view.service(reference as ServiceId) ??
    view.serviceByName(reference) ??
    onlyWithPrefix("service", reference, view.services())
  );
}

/**
 * Finds a secret or a config. Their names are case-insensitive.
 * @throws NotFoundError, AmbiguousError
 */
export function findFile<T extends Secret | Config>(
  kind: "secret" | "config",
  files: readonly T[],
  reference: string,
): T {
  const name = reference.toLowerCase();
  return (
    files.find(({ id }) => id === reference) ??
    files.find(({ spec }) => spec.Name?.toLowerCase() === name) ??
    onlyWithPrefix(kind, reference, files)
  );
}

/** @throws NotFoundError; AmbiguousError also if several nodes have this hostname. */
export function findNode(view: StoreView, reference: string): Node {
  const exact = view.node(reference as NodeId);
  if (exact !== undefined) return exact;
  const named = view.nodes().filter((node) => nodeHostname(node) === reference);
  if (named.length > 0) return only("node", reference, named);
  return onlyWithPrefix("node", reference, view.nodes());
}

/** @throws NotFoundError, AmbiguousError */
export function findTask(view: StoreView, reference: string): Task {
  const exact = view.task(reference as TaskId) ?? view.task(lastPart(reference) as TaskId);
  if (exact !== undefined && (exact.id === reference || taskName(view, exact) === reference)) {
    return exact;
  }
  return onlyWithPrefix("task", reference, view.tasks());
}

/**
 * Also accepts a slot: `web.3`, or `agent.host1` for a global service. The newest task of the slot
 * is returned.
 * @throws NotFoundError, AmbiguousError
 */
export function findTaskOrSlot(view: StoreView, reference: string): Task {
  // Service names have no dots; hostnames may.
  const service = view.serviceByName(reference.slice(0, Math.max(0, reference.indexOf("."))));
  const slots = service === undefined ? [] : groupBySlot(view.tasksOfService(service.id));
  const slot = slots.find(
    (each) => service !== undefined && slotName(view, service.id, each.key) === reference,
  );
  const newest = slot && (latestTask(slot) ?? slot.removing.at(-1));
  return newest ?? findTask(view, reference);
}

/** A task's name ends with its id. */
function lastPart(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}

function onlyWithPrefix<T extends { readonly id: string }>(
  kind: ObjectKind,
  prefix: string,
  objects: readonly T[],
): T {
  const found = prefix === "" ? [] : objects.filter((object) => object.id.startsWith(prefix));
  return only(kind, prefix, found);
}

function only<T>(kind: ObjectKind, reference: string, found: readonly T[]): T {
  const [first] = found;
  if (first === undefined) throw new NotFoundError(kind, reference);
  if (found.length > 1) throw new AmbiguousError(kind, reference, found.length);
  return first;
}
