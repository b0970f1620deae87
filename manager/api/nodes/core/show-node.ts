/** API representation of a node. */
import type { ManagerStatus, Node as ShownNode } from "../../../../shared/docker-api/node-spec.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { type Node, nodeAvailability, nodeRole } from "../../../../shared/model/node.js";

/** Raft status of a node's manager. `address` is `host:port`. */
export interface ManagerRaftStatus {
  readonly leader: boolean;
  readonly reachability: "unknown" | "unreachable" | "reachable";
  readonly address: string;
  /** The manager is unreachable because it waits for its unlock key. */
  readonly locked?: boolean;
}

/** @param seen.whyNotReplacing why a node that is ready has not replaced another one yet. */
export function showNode(
  node: Node,
  seen: {
    readonly status: ManagerRaftStatus | undefined;
    readonly whyNotReplacing: string | undefined;
    readonly drainWaits?: string[];
  },
): ShownNode {
  const message = node.status.message || seen.whyNotReplacing;
  return {
    ID: node.id,
    Version: { Index: node.version },
    CreatedAt: formatTime(node.createdAtMs),
    UpdatedAt: formatTime(node.updatedAtMs),
    Spec: {
      ...node.spec,
      Labels: node.spec.Labels ?? {},
      Role: nodeRole(node),
      Availability: nodeAvailability(node),
    },
    Description: node.description ?? {},
    Status: {
      State: node.status.state,
      ...(message ? { Message: message } : {}),
      Addr: node.status.address,
      ...(seen.drainWaits?.length ? { DrainWaits: seen.drainWaits } : {}),
    },
    ...(seen.status === undefined ? {} : { ManagerStatus: showMember(seen.status) }),
  };
}

/** `Leader` is omitted if false, as in Docker. */
function showMember(member: ManagerRaftStatus): ManagerStatus {
  return {
    ...(member.leader ? { Leader: true } : {}),
    Reachability: member.reachability,
    Addr: member.address,
    ...(member.locked === true ? { Locked: true } : {}),
  };
}
