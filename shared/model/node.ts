/**
 * A node: one host. The user sets its spec (role, availability, labels), the host reports its
 * description, and the managers observe its status.
 */
import type { NetworkFault, NodeDescription, NodeSpec } from "../docker-api/node-spec.js";
import type { NodeId } from "./ids.js";
import { canonicalAddress } from "./ip-address.js";
import type { NetworkAddresses } from "./network.js";
import { isIpv6 } from "./node-networks.js";
import { ROUTES_FORMAT } from "./router.js";
import { NODE } from "./settings/table/node.js";

export interface Node {
  readonly id: NodeId;
  /** Sequence number of the store at the last change by a user. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: NodeSpec;
  /** Absent until the node's first session. */
  readonly description?: NodeDescription;
  readonly status: NodeStatus;
  /** The node's own addresses on its networks; absent if it has none. */
  readonly gateways?: readonly NetworkAddresses[];
  /** Set while the node is a member of the Raft group or is joining it. */
  readonly manager?: ManagerMember;
}

/** A node's member of the Raft group. */
export interface ManagerMember {
  /** Raft member id; a new one each time the node becomes a manager. */
  readonly memberId: string;
  /** Advertised address (`host:port`) for other managers; empty until the node has reported it. */
  readonly address: string;
}

export const NODE_STATES = ["unknown", "ready", "down", "disconnected"] as const;
export type NodeState = (typeof NODE_STATES)[number];

export interface NodeStatus {
  readonly state: NodeState;
  /** The reason if it is not ready, such as "heartbeat failure". See also `isUnconfirmed`. */
  readonly message: string;
  /** Source address of the node's connection to a manager, without a port. */
  readonly address: string;
}

export const NODE_ROLES = ["worker", "manager"] as const;
export type NodeRole = (typeof NODE_ROLES)[number];

export const AVAILABILITIES = ["active", "pause", "drain"] as const;
export type Availability = (typeof AVAILABILITIES)[number];

/** The role in the user's spec. */
export function nodeRole(node: Node): NodeRole {
  return node.spec.Role ?? "worker";
}

/**
 * The role that the host runs: a demoted manager keeps running until it has been removed from the
 * Raft group.
 */
export function effectiveRole(node: Node): NodeRole {
  return node.manager === undefined ? nodeRole(node) : "manager";
}

export function nodeAvailability(node: Node): Availability {
  return node.spec.Availability ?? "active";
}

/**
 * Time by which a drained node's tasks must stop, even without replacements (wall clock, ms);
 * undefined: no deadline.
 */
export function drainDeadlineMs(node: Node): number | undefined {
  const deadlineMs = Date.parse(node.spec.DrainDeadline ?? "");
  if (nodeAvailability(node) !== "drain" || Number.isNaN(deadlineMs)) return undefined;
  return deadlineMs;
}

/** Address for the node's overlay traffic; empty if not known yet. */
export function underlayAddress({ description, status }: Node): string {
  const address = description?.Network?.DataPathAddr || status.address;
  return isIpv6(address) ? canonicalAddress(address) : address;
}

/**
 * The newest format of the state that the node's release reads. The first release did not announce
 * it.
 */
export function readableFormat({ description }: Node): number {
  return description?.Release?.StateFormat ?? 1;
}

/** Names the nodes that this one replaces, by id or hostname, separated by commas. */
export const REPLACES_LABEL = NODE.labels.replaces;

export function canRunRouter(node: Node): boolean {
  return hasNetworkPlugin(node, "overlay") && readableFormat(node) >= ROUTES_FORMAT;
}

/** The hostname, or the node's id until the host has reported one. */
export function nodeHostname(node: Node): string {
  return node.description?.Hostname ?? node.id;
}

/** Listed by nodes whose kernel can encrypt cluster networks. */
export const ENCRYPTION_PLUGIN = "overlay-encrypted";
/** Engine label with the reason why a node cannot encrypt cluster networks. */
export const ENCRYPTION_LABEL = "skep.network.encrypted";
/** Precedes the reason in the value of such a label. */
export const UNAVAILABLE_PREFIX = "unavailable: ";

/** The remedy for an `encryptionProblem`. */
export const ENABLE_ESP =
  "Give that host a kernel with the modules esp4 and gcm, and restart skepd there";

/** Why the node cannot have encrypted networks, as a phrase that follows its name. */
export function encryptionProblem(node: Pick<Node, "description">): string | undefined {
  if (hasNetworkPlugin(node, ENCRYPTION_PLUGIN)) return undefined;
  const label = node.description?.Engine?.Labels?.[ENCRYPTION_LABEL];
  return `cannot encrypt networks: ${label?.replace(UNAVAILABLE_PREFIX, "") ?? "its release of Skep does not support it"}`;
}

/** Releases up to 0.5.0 cannot take part in a switch. */
export function canSwitchEncryption(description: NodeDescription | undefined): boolean {
  return description?.Release?.SwitchesEncryption === true;
}

/**
 * Whether the node lists this network plugin; `overlay` means that its kernel supports overlay
 * networks.
 */
export function hasNetworkPlugin(
  { description }: Pick<Node, "description">,
  name: string,
): boolean {
  const known = description?.Engine?.Plugins ?? [];
  return known.some((plugin) => plugin.Type === "Network" && plugin.Name === name);
}

/** Release 0.1.0 announces no number, and 0.2.0 announces itself as 0.1.0. */
export function releaseOf({ Release }: NodeDescription): string {
  if (Release?.Version === undefined) return "0.1.0";
  return Release.Version === "0.1.0" ? "0.2.0" : Release.Version;
}

export function isDown(node: Node | undefined): boolean {
  return node?.status.state === "down";
}

/** A node with a network fault gets only the tasks and the traffic that no other node can take. */
export function hasNetworkFault(node: Node | undefined): boolean {
  return shownNetworkFault(node?.description) !== undefined;
}

/** Whether the node fails to apply its networks, so that no task with networks can start on it. */
export function cannotApplyNetworks(node: Node | undefined): boolean {
  return node?.description?.Network?.Fault !== undefined;
}

/** The fault to show to users: the graver one, if the host has two. */
export function shownNetworkFault(
  description: NodeDescription | undefined,
): NetworkFault | undefined {
  return description?.Network?.Fault ?? description?.Network?.FirewallFault;
}

/** The state stores these messages of a status, so they never change. */
export const UNCONFIRMED = "not connected since the cluster was restored";
export const HAS_LEFT = "the node left the cluster";
export const SHUTS_DOWN = "the host shuts down";

/** Whether the node is down because it has reported a graceful shutdown of its host. */
export function isShutDown(node: Node | undefined): boolean {
  return isDown(node) && node?.status.message === SHUTS_DOWN;
}

/** Whether all that is known of the node comes from a restored state. Its first description ends that. */
export function isUnreported(node: Node | undefined): boolean {
  return node?.status.message.endsWith(UNCONFIRMED) === true;
}

/** The status with the mark that `isUnreported` looks for. */
export function asUnreported(status: NodeStatus): NodeStatus {
  if (status.message.endsWith(UNCONFIRMED)) return status;
  const hasReason = status.state !== "ready" && status.message !== "";
  return { ...status, message: hasReason ? `${status.message}; ${UNCONFIRMED}` : UNCONFIRMED };
}

/** Whether only a restored state says that the node is ready. */
export function isUnconfirmed(node: Node | undefined): boolean {
  return node?.status.state === "ready" && isUnreported(node);
}

/** Why the node takes no tasks, as a phrase that follows its name. */
export function describeNodeState(node: Node): string {
  const { state, message } = node.status;
  if (state === "ready") {
    return nodeAvailability(node) === "drain" ? "is drained" : "is paused";
  }
  const why = message === "" ? "" : `: ${message}`;
  return `is ${state === "unknown" ? "not there yet" : state}${why}`;
}
