/** The state of this host in its cluster, as `docker info` reports it. */
import { swarmLocked } from "../../../manager/api/core/not-a-manager.js";
import type { LocalNodeStatus } from "../../../manager/api/system/core/show-swarm-info.js";

export interface LocalNodeFacts {
  /** Absent outside a cluster. */
  readonly node?: {
    readonly id: string;
    readonly role: "worker" | "manager";
    /** The address, without a port; empty while unknown. */
    readonly address: string;
    readonly managers: readonly { readonly nodeId: string; readonly address: string }[];
    /** The managers respond, but have no such node. */
    readonly isUnknown: boolean;
    /** Whether the node waits for `swarm unlock`. */
    readonly isLocked: boolean;
    readonly certificateProblem: string | undefined;
  };
  /** Set after the cluster has removed this host. */
  readonly formerNodeId: string | undefined;
  /** An init, join or leave is in progress. */
  readonly isChanging: boolean;
  /** The cluster has removed this node, whose tasks are being stopped. */
  readonly isBeingRemoved: boolean;
}

const UNKNOWN_NODE =
  "the managers do not know this node: it was removed, or the swarm was restored from a backup of before it joined; " +
  'its tasks keep running; use "docker swarm leave" to stop them, and join again';
const BEING_REMOVED = "this node was removed from the swarm; its tasks are being stopped";
const REMOVED =
  "this node was removed from the swarm and its tasks were stopped; " +
  'use "docker swarm join" to join again, or "docker swarm leave" to clear this state';

export function localNodeStatus(facts: LocalNodeFacts): LocalNodeStatus {
  const { formerNodeId = "", isBeingRemoved, isChanging, node } = facts;
  if (node === undefined) {
    const outside = { role: "none", nodeAddress: "", managers: [] } as const;
    if (isChanging) return { ...outside, state: "pending", nodeId: "", error: "" };
    if (formerNodeId === "") return { ...outside, state: "inactive", nodeId: "", error: "" };
    return { ...outside, state: "error", nodeId: formerNodeId, error: REMOVED };
  }
  const { address, certificateProblem, id, isLocked, isUnknown, managers, role } = node;
  if (isLocked) {
    const { message } = swarmLocked();
    return {
      state: "locked",
      role: "none",
      nodeId: id,
      nodeAddress: address,
      managers,
      error: message,
    };
  }
  const unusable = isUnknown ? UNKNOWN_NODE : certificateProblem;
  const error = isBeingRemoved ? BEING_REMOVED : unusable;
  return {
    state: error === undefined ? "active" : "error",
    role,
    nodeId: id,
    nodeAddress: address,
    managers,
    error: error ?? "",
  };
}
