/**
 * Selects the services and nodes that a store event affects. Most status changes of a task on its
 * way to `running` cannot change a plan, and reconciling a large service reads all of its tasks.
 */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { type Node, nodeAvailability } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { isHeldBack, isPlaced, isReady, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import {
  servicesAwaitingNodes,
  servicesOfRecord,
} from "../../../scheduling/volumes/core/affected-services.js";
import { holdsOfTasks } from "../../../scheduling/volumes/core/volume-stops.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords, recordChange } from "../../../store/records/core/read-records.js";
import { affectsEligibility, waitsForNetwork } from "./node-eligibility.js";
import { undecidedServices } from "./runs-once.js";
import { isRefused, slotKey, tasksOfSlot } from "./slot.js";
import { isDatabase } from "./updater/awaited-database.js";
import { isUpdateInProgress } from "./updater/update-settings.js";

/** Objects to reconcile. */
export interface AffectedObjects {
  readonly services: readonly ServiceId[];
  /** Nodes whose eligibility for tasks may have changed. */
  readonly nodes: readonly NodeId[];
}

/** The key of these records is the id of their service. */
const RECORDS_OF_SERVICES = ["absent-tasks", "one-off", "runs-once"];

const NONE: AffectedObjects = { services: [], nodes: [] };

/**
 * @param followsReadiness whether an update, a rebalance, a minimum or a lost member may wait for
 * tasks to be ready
 */
export function affectedBy(
  event: StoreEvent,
  view: StoreView,
  followsReadiness: (serviceId: ServiceId) => boolean,
): AffectedObjects {
  switch (event.type) {
    case "service": {
      const service = event.after ?? event.before;
      if (service === undefined) return NONE;
      return { services: [service.id, ...possibleClients(event.before, view)], nodes: [] };
    }
    case "task":
      return affectedByTask(event.before, event.after, view, followsReadiness);
    case "node":
      return affectedByNode(event.before, event.after, view);
    case "cluster":
      return event.before?.spec === event.after?.spec ? NONE : allObjects(view);
    case "backup":
    case "record":
      return affectedByRecord(event, view);
    case "revision":
    case "network":
    case "attachment":
    case "secret":
    case "config":
    case "registryCredential":
    case "image":
      return NONE;
  }
}

export function allObjects(view: StoreView): AffectedObjects {
  const existing = view.services().map((service) => service.id);
  const recorded = listRecords(view, "one-off", "runs-once").map(({ key }) => key as ServiceId);
  return {
    services: [...new Set([...existing, ...recorded, ...view.servicesWithTasks()])],
    nodes: view.nodes().map((node) => node.id),
  };
}

/**
 * If a database has changed, returns all services with an update in progress, because each may be
 * waiting for the database's update: see `awaited-database.ts`.
 */
function possibleClients(changed: Service | undefined, view: StoreView): ServiceId[] {
  if (changed === undefined || !isDatabase(view, changed)) return [];
  return view
    .services()
    .filter(({ update }) => isUpdateInProgress(update))
    .map(({ id }) => id);
}

function affectedByTask(
  before: Task | undefined,
  after: Task | undefined,
  view: StoreView,
  followsReadiness: (serviceId: ServiceId) => boolean,
): AffectedObjects {
  if (after === undefined) {
    // Deleting the last task of a removed service also deletes its revisions.
    return before === undefined ? NONE : { services: [before.serviceId], nodes: [] };
  }
  const isRelevant = mayChangePlan(before, after, view, followsReadiness);
  return isRelevant ? { services: [after.serviceId], nodes: [] } : NONE;
}

function mayChangePlan(
  before: Task | undefined,
  after: Task,
  view: StoreView,
  followsReadiness: (serviceId: ServiceId) => boolean,
): boolean {
  // A new task matters only if it begins its restart delay, or its wait for volumes.
  if (before === undefined) return after.desired === "ready" || isHeldBack(after);
  if (before.desired !== after.desired) return true;

  const { state } = after.status;
  const hasEnded = isTerminal(state) && !isTerminal(before.status.state);
  const isPreparedSuccessor = after.replaces !== undefined && state === "ready";
  if (hasEnded || isPreparedSuccessor) return true;
  if (
    changesReadiness(before, after) &&
    (followsReadiness(after.serviceId) || hasPredecessor(after, view))
  )
    return true;
  return (
    wasRefused(before, after, view) ||
    advancesStop(before, after, view) ||
    placedOnUnavailable(before, after, view)
  );
}

function changesReadiness(before: Task, after: Task): boolean {
  if (before.status.role?.claim !== after.status.role?.claim) return true;
  return isReady(before) !== isReady(after) || after.status.notReady?.isOverdue === true;
}

function affectedByNode(
  before: Node | undefined,
  after: Node | undefined,
  view: StoreView,
): AffectedObjects {
  const node = after ?? before;
  if (node === undefined) return NONE;
  const isRelevant =
    before === undefined || after === undefined || affectsEligibility(before, after);
  if (!isRelevant) return NONE;
  return { services: servicesAwaitingNodes(view, before), nodes: [node.id] };
}

function affectedByRecord(event: StoreEvent, view: StoreView): AffectedObjects {
  const record = recordChange(event);
  if (record !== undefined && RECORDS_OF_SERVICES.includes(record.kind))
    return { services: [record.key as ServiceId], nodes: [] };
  const endsDeployment = record?.kind === "deployment" && event.after === undefined;
  const undecided = endsDeployment ? undecidedServices(view) : [];
  return { services: [...servicesOfRecord(view, event), ...undecided], nodes: [] };
}

/** The task replaces another start-first, which can now be stopped. */
function hasPredecessor(task: Task, view: StoreView): boolean {
  const others = tasksOfSlot(view, task.serviceId, slotKey(task));
  return others.filter(({ desired }) => shouldRun(desired)).length > 1;
}

/** The successor of a task has got its addresses, or a task was placed on a stopped volume. */
function advancesStop(before: Task, after: Task, view: StoreView): boolean {
  if (after.holdId !== undefined) return after.status.state === "pending";
  if (before.status.state !== "pending" || !isPlaced(after)) return false;
  const { id, revision, serviceId } = after;
  const { Mounts = [] } = view.revision(serviceId, revision)?.template.ContainerSpec ?? {};
  return Mounts.length > 0 && holdsOfTasks(view, serviceId).has(id);
}

/**
 * There is no room for the task of a rebalance, or of another replacement whose old task still
 * runs.
 */
function wasRefused(before: Task, after: Task, view: StoreView): boolean {
  if (after.status.error === before.status.error) return false;
  // The task gives up the node of its anonymous volumes.
  if (after.inheritedVolumes !== undefined && isRefused(after)) return true;
  return after.relieves !== undefined || (isRefused(after) && hasPredecessor(after, view));
}

/** The task was placed by a decision based on an outdated node state. */
function placedOnUnavailable(before: Task | undefined, after: Task, view: StoreView): boolean {
  if (!isPlaced(after) || (before !== undefined && isPlaced(before))) return false;
  const node = after.nodeId && view.node(after.nodeId);
  if (waitsForNetwork(after, node)) return true;
  return !node || node.status.state !== "ready" || nodeAvailability(node) !== "active";
}
