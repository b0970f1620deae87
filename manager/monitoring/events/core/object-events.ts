/**
 * Events of objects that Docker has, too, with Docker's actions and attributes. An update is an
 * event if a user made it or if an attribute shows the difference: the allocation of an address, for
 * example, is none.
 */
import {
  effectiveRole,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";
import {
  type Attributes,
  type Change,
  type ClusterEvent,
  difference,
  type EventContext,
} from "./cluster-event.js";

interface StoredObject {
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

interface NamedObject extends StoredObject {
  readonly spec: { readonly Name?: string };
}

export function nodeEvents(change: Change<Node>, context: EventContext): readonly ClusterEvent[] {
  const { before, after } = change;
  const differences = (from: Node, to: Node): Attributes => ({
    ...difference("availability", nodeAvailability(from), nodeAvailability(to)),
    ...difference("role", effectiveRole(from), effectiveRole(to)),
    ...stateDifference("state", from.status, to.status),
  });
  return objectEvents("node", change, nodeName(after ?? before), differences, context);
}

/** @param node undefined if the manager was removed */
export function leaderEvents(
  node: Node | undefined,
  leadership: "lost" | "gained",
  atMs: number,
): readonly ClusterEvent[] {
  if (node === undefined) return [];
  const isLeader = leadership === "gained";
  const leader = difference("leader", String(!isLeader), String(isLeader));
  const attributes = { name: nodeHostname(node), ...leader };
  return [{ type: "node", action: "update", id: node.id, attributes, atMs }];
}

export function serviceEvents(
  change: Change<Service>,
  context: EventContext,
): readonly ClusterEvent[] {
  const { view } = context;
  const frame = (change.after ?? change.before)?.frame ?? {};
  const differences = (from: Service, to: Service): Attributes => ({
    ...difference("image", imageOf(from, view), imageOf(to, view)),
    ...difference("replicas", replicasOf(from), replicasOf(to)),
    ...autoscalerReason(from, to),
    ...stateDifference("updatestate", from.update, to.update),
    ...stateDifference("canaries", holdOf(from), holdOf(to)),
  });
  return objectEvents("service", change, serviceName(frame), differences, context);
}

/** The events for objects that Docker describes by their name alone. */
export function specEvents(
  type: string,
  change: Change<NamedObject>,
  context: EventContext,
): readonly ClusterEvent[] {
  const name = (change.after ?? change.before)?.spec.Name ?? "";
  return objectEvents(type, change, name, () => ({}), context);
}

function objectEvents<T extends StoredObject>(
  type: string,
  { before, after }: Change<T>,
  name: string,
  differencesOf: (before: T, after: T) => Attributes,
  { nowMs }: EventContext,
): readonly ClusterEvent[] {
  if (after === undefined) {
    if (before === undefined) return [];
    return [{ type, action: "remove", id: before.id, attributes: { name }, atMs: nowMs }];
  }
  const { id, createdAtMs, updatedAtMs } = after;
  if (before === undefined)
    return [{ type, action: "create", id, attributes: { name }, atMs: createdAtMs }];
  const differences = differencesOf(before, after);
  if (before.version === after.version && Object.keys(differences).length === 0) return [];
  return [{ type, action: "update", id, attributes: { name, ...differences }, atMs: updatedAtMs }];
}

interface ObjectState {
  readonly state: string;
  readonly message: string;
}

/** The difference includes the reason, if there is one, which Docker omits. */
function stateDifference(
  name: string,
  before: ObjectState | undefined,
  after: ObjectState | undefined,
): Attributes {
  const states = difference(name, before?.state, after?.state);
  const { message = "" } = after ?? {};
  return Object.keys(states).length === 0 || message === "" ? states : { ...states, message };
}

/** Only the autoscaler changes the replicas without a new version. */
function autoscalerReason(before: Service, after: Service): Attributes {
  const isAutoscaled = before.version === after.version && replicasOf(before) !== replicasOf(after);
  const change = after.scaling?.changes.at(-1);
  return isAutoscaled && change !== undefined ? { autoscaled: change.reason } : {};
}

function holdOf({ update }: Service): ObjectState {
  const state = update?.canaryFrom === undefined ? "none" : "holding";
  return { state, message: update?.message ?? "" };
}

function nodeName(node: Node | undefined): string {
  return node === undefined ? "" : nodeHostname(node);
}

function imageOf({ id, revision }: Service, view: StoreView): string | undefined {
  return view.revision(id, revision)?.template.ContainerSpec?.Image;
}

function replicasOf({ frame }: Service): string | undefined {
  return frame.Mode?.Replicated?.Replicas?.toString();
}
