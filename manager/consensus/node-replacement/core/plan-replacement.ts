/**
 * Decides when a node takes the place of others: of those that its label `skep.replaces` names, by
 * id or hostname. They are removed once they are down. A manager is demoted first, when its
 * successor has a vote and the remaining managers keep their quorum.
 */
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import {
  type Node,
  nodeHostname,
  nodeRole,
  REPLACES_LABEL,
} from "../../../../shared/model/node.js";
import type { MemberId } from "../../../raft/core/member-id.js";
import { checkRemovalKeepsQuorum } from "../../membership/core/quorum-guard.js";

export interface ReplacementView {
  readonly nodes: readonly Node[];
  readonly voters: readonly MemberId[];
  /** The voters that this manager reaches, itself included. */
  readonly reachableVoters: readonly MemberId[];
  /** Wall clock (ms). */
  readonly nowMs: number;
}

export type ReplacementStep =
  | { readonly kind: "demote" | "remove"; readonly former: Node }
  /** `reason`: what a user should know; absent while it only takes a moment. */
  | { readonly kind: "wait"; readonly reason?: string }
  /** No node is left to replace. */
  | { readonly kind: "done" };

/**
 * A node that is up this long after another host joined with its name is a host of its own: a dead
 * one is noticed within 30 s by default.
 */
const SAME_NAME_LIMIT_MS = 60_000;

/** @returns undefined for a node without the label */
export function planReplacement(node: Node, view: ReplacementView): ReplacementStep | undefined {
  const references = replacedNames(node);
  if (references.length === 0) return undefined;
  // The node's hostname is unknown until it is ready and has described itself.
  if (node.status.state !== "ready" || node.description === undefined) return { kind: "wait" };
  const others = view.nodes.filter(({ id }) => id !== node.id);
  const named = others.filter(
    (other) => references.includes(other.id) || isNamed(other, references, node),
  );
  const sameName = references.includes(nodeHostname(node))
    ? olderNodesOfSameName(node, others)
    : [];
  const isShared = sameName.some(isUp);
  if (isShared && view.nowMs - node.createdAtMs < SAME_NAME_LIMIT_MS) return { kind: "wait" };
  const [former] = isShared ? named : [...named, ...sameName];
  return former === undefined ? { kind: "done" } : planRemoval(former, node, view);
}

function replacedNames({ spec }: Node): readonly string[] {
  const names = (spec.Labels?.[REPLACES_LABEL] ?? "").split(",").map((name) => name.trim());
  return names.filter((name) => name !== "");
}

/** Whether a reference names the node by a host name that differs from the successor's. */
function isNamed(other: Node, references: readonly string[], successor: Node): boolean {
  const name = nodeHostname(other);
  return name !== nodeHostname(successor) && references.includes(name);
}

function olderNodesOfSameName(node: Node, others: readonly Node[]): Node[] {
  return others.filter(
    (other) => nodeHostname(other) === nodeHostname(node) && other.createdAtMs <= node.createdAtMs,
  );
}

function planRemoval(former: Node, node: Node, view: ReplacementView): ReplacementStep {
  const name = nodeHostname(former);
  if (isUp(former)) return { kind: "wait", reason: `${name} is not down` };
  if (nodeRole(former) === "worker" && former.manager === undefined) {
    return { kind: "remove", former };
  }
  const wait = (reason: string): ReplacementStep => ({ kind: "wait", reason });
  if (nodeRole(node) === "worker") return wait(`${name} is a manager, and this node a worker`);
  const member = memberOf(former);
  if (member !== undefined && view.reachableVoters.includes(member))
    return wait(`the manager on ${name} still responds`);
  // The membership reconciler removes it from the Raft group.
  if (nodeRole(former) === "worker") return { kind: "wait" };
  const successor = memberOf(node);
  if (successor === undefined || !view.reachableVoters.includes(successor)) return { kind: "wait" };
  try {
    if (member !== undefined) checkRemovalKeepsQuorum(member, view.voters, view.reachableVoters);
  } catch (error) {
    if (error instanceof ClusterError) return wait(error.message);
    throw error;
  }
  return { kind: "demote", former };
}

/**
 * A disconnected node counts as up. A node that never connected does not: its host gave up joining.
 */
function isUp({ description, status }: Node): boolean {
  return status.state !== "down" && (status.state !== "unknown" || description !== undefined);
}

function memberOf({ manager }: Node): MemberId | undefined {
  return manager?.memberId as MemberId | undefined;
}
