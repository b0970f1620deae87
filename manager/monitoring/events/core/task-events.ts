/**
 * Events of tasks, which Docker does not have. An event is an outcome that a user looks for, not
 * every state:
 *
 * - `pending`: no node accepts the task, or there is no address for it; `error` says why.
 * - `moved`: placed on another node than the slot's previous task; `reason` says why.
 * - `empty-volume`: placed on a node that does not have its `volumes` yet, so they begin empty.
 * - `started`, and if the service defines a health check also `healthy`; later `unhealthy`, `healthy`.
 * - `not-ready`, with `reason` and `error`, and `ready` when that has ended.
 * - `primary`, `superseded`, `standby`, `unresponsive`: its primary check has another result.
 * - `failed`, `completed`, `stopped` (as ordered), `orphaned` (its node was lost).
 * - `exec`, `copy`, `kill`, `restart`: what a user did to its container, with the client in `by`.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { claimants, roleOf } from "../../../../shared/model/primary.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import type { ObservedState } from "../../../../shared/model/task-state.js";
import { creationReason, previousTask } from "../../../orchestration/explain/core/task-timeline.js";
import { volumeNamesOn } from "../../../scheduling/volumes/core/placement/slot-volumes.js";
import { NO_SLOT } from "../../../store/core/slot-index.js";
import { taskName } from "../../../store/core/task-name.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Attributes, Change, ClusterEvent, EventContext } from "./cluster-event.js";

const END_ACTIONS: Readonly<Partial<Record<ObservedState, string>>> = {
  complete: "completed",
  shutdown: "stopped",
  failed: "failed",
  rejected: "failed",
  orphaned: "orphaned",
};

interface Outcome {
  readonly action: string;
  readonly attributes?: Attributes;
  /** The node that the slot's previous task was on. */
  readonly from?: NodeId;
}

export function taskEvents(
  { before, after }: Change<Task>,
  context: EventContext,
): readonly ClusterEvent[] {
  if (after === undefined) return [];
  const { view } = context;
  const service = context.service(after.serviceId);
  const outcomes = [
    ...placementOutcomes(before, after, service, view),
    ...volumeOutcomes(before, after, service, view),
    ...runOutcomes(before, after, view),
    ...readinessOutcomes(before, after),
    ...roleOutcomes(before, after, view),
  ];
  return outcomes.map((outcome) => taskEvent(after, outcome, context, after.updatedAtMs));
}

/** What a user did to the task's container, which does not change the state of the cluster. */
export function accessEvent(
  task: Task,
  action: string,
  attributes: Attributes,
  context: EventContext,
): ClusterEvent {
  return taskEvent(task, { action, attributes }, context, context.nowMs);
}

function taskEvent(
  task: Task,
  { action, attributes, from }: Outcome,
  context: EventContext,
  atMs: number,
): ClusterEvent {
  const { view } = context;
  const service = context.service(task.serviceId);
  const name = service === undefined ? task.serviceId : serviceName(service.frame);
  const nodes = [task.nodeId, from].filter((id) => id !== undefined);
  return {
    type: "task",
    action,
    id: task.id,
    attributes: {
      name: `${name}.${slotOf(task, service)}.${task.id}`,
      service: name,
      ...(task.nodeId !== undefined && { node: hostname(task.nodeId, view) }),
      ...attributes,
    },
    atMs,
    related: {
      service: [task.serviceId, name],
      node: nodes.flatMap((id) => [id, hostname(id, view)]),
    },
  };
}

function placementOutcomes(
  before: Task | undefined,
  after: Task,
  service: Service | undefined,
  view: StoreView,
): readonly Outcome[] {
  if (!isPlaced(after)) {
    const { error = "" } = after.status;
    const isKnown = (before?.status.error ?? "") !== "";
    return error === "" || isKnown ? [] : [{ action: "pending", attributes: { error } }];
  }
  if (service === undefined || after.nodeId === undefined) return [];
  if (after.slot === NO_SLOT || (before !== undefined && isPlaced(before))) return [];
  const from = after.relieves ?? previousTask(after, view)?.nodeId;
  if (from === undefined || from === after.nodeId) return [];
  const reason = creationReason(after, { service, view });
  const nodes = { "node.old": hostname(from, view), "node.new": hostname(after.nodeId, view) };
  return [{ action: "moved", attributes: { ...nodes, reason }, from }];
}

function volumeOutcomes(
  before: Task | undefined,
  after: Task,
  service: Service | undefined,
  view: StoreView,
): readonly Outcome[] {
  const isNewlyPlaced = isPlaced(after) && (before === undefined || !isPlaced(before));
  if (!isNewlyPlaced || !service || !after.nodeId) return [];
  const node = view.node(after.nodeId);
  const reported = node?.description?.Volumes;
  const template = view.revision(service.id, after.revision)?.template;
  if (node === undefined || reported === undefined || template === undefined) return [];
  const missing = volumeNamesOn(node, { service, slot: after.slot, template }).filter(
    (name) => !Object.hasOwn(reported, name),
  );
  if (missing.length === 0) return [];
  return [{ action: "empty-volume", attributes: { volumes: missing.join(",") } }];
}

function runOutcomes(before: Task | undefined, after: Task, view: StoreView): readonly Outcome[] {
  const { state, error, container } = after.status;
  if (state !== before?.status.state) {
    if (state === "running")
      return [
        { action: "started" },
        ...(hasHealthCheck(after, view) ? [{ action: "healthy" }] : []),
      ];
    const action = END_ACTIONS[state];
    if (action === undefined) return [];
    const exitCode = container?.exitCode?.toString();
    const attributes = {
      ...(exitCode !== undefined && { exitCode }),
      ...(error !== undefined && error !== "" && { error }),
    };
    return [{ action, attributes }];
  }
  const isUnhealthy = container?.isUnhealthy === true;
  if (state !== "running" || isUnhealthy === (before.status.container?.isUnhealthy === true))
    return [];
  return [{ action: isUnhealthy ? "unhealthy" : "healthy" }];
}

function readinessOutcomes(before: Task | undefined, { status }: Task): readonly Outcome[] {
  const { container, error = "", notReady, state } = status;
  if (notReady?.reason === before?.status.notReady?.reason) return [];
  if (notReady !== undefined)
    return [{ action: "not-ready", attributes: { reason: notReady.reason, error } }];
  return state === "running" && container?.isUnhealthy !== true ? [{ action: "ready" }] : [];
}

function roleOutcomes(before: Task | undefined, after: Task, view: StoreView): readonly Outcome[] {
  const { claim, detail } = after.status.role ?? {};
  const action = claim === before?.status.role?.claim ? undefined : roleOf(view, after);
  if (action === undefined) return [];
  if (claim !== "primary") return [{ action, attributes: { reason: detail ?? "" } }];
  const rivals = claimants(view, after.serviceId)
    .filter((task) => task.id !== after.id)
    .map((task) => taskName(view, task));
  return [{ action, ...(rivals.length > 0 && { attributes: { rivals: rivals.join(",") } }) }];
}

/** Whether the service defines a health check. Managers do not know the health checks of images. */
function hasHealthCheck({ serviceId, revision }: Task, view: StoreView): boolean {
  const template = view.revision(serviceId, revision)?.template;
  const [kind = "NONE"] = template?.ContainerSpec?.Healthcheck?.Test ?? [];
  return kind !== "NONE";
}

/** Returns the slot as the container's name has it. Slots of jobs are counted from 0. */
function slotOf({ slot, nodeId }: Task, service: Service | undefined): string {
  if (slot === NO_SLOT) return nodeId ?? "";
  return String(service?.frame.Mode?.ReplicatedJob === undefined ? slot : slot - 1);
}

function hostname(id: NodeId, view: StoreView): string {
  const node = view.node(id);
  return node === undefined ? id : nodeHostname(node);
}
