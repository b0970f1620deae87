/**
 * Starts a new epoch with a single manager after a reset of the log (force new cluster). The
 * restored state still lists the former managers; the first command of the epoch removes them.
 * Agents reject managers of an earlier epoch.
 */
import { assert } from "../../../shared/errors/assert.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { asUnreported, isUnreported, type Node, nodeRole } from "../../../shared/model/node.js";
import type { MemberId } from "../../raft/core/member-id.js";
import type { Change, ChangeOf } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess, Transaction } from "../../store/store-access.js";
import { epochOfMember, formatMemberId } from "./core/member-ids.js";

/** The store accepts 1,000 changes per command. */
const NODES_PER_COMMAND = 500;

/** Id of the member that starts the next epoch of this state. */
export function nextEpochMemberId(view: StoreView): MemberId {
  const cluster = view.cluster();
  assert(cluster !== undefined, "a new epoch needs a cluster");
  return formatMemberId(cluster.epoch + 1, 0);
}

export interface NewEpoch {
  readonly member: MemberId;
  readonly nodeId: NodeId;
  /** This host's node, if the state lacks it. */
  readonly node?: Node;
  /** Replaces a root whose key is not in the state. */
  readonly root?: NewRoot;
  readonly amend?: ((tx: Transaction) => void) | undefined;
}

export type NewRoot = Required<Pick<ChangeOf<"update-cluster">, "authority" | "joinTokens">>;

/** No effect if the epoch has already started. */
export async function startEpoch(store: StoreAccess, self: NewEpoch): Promise<void> {
  if ((store.committed.cluster()?.epoch ?? 0) >= epochOfMember(self.member)) return;
  const written = markUnreported(store, self);
  const begun = store.update((tx) => {
    tx.apply({ kind: "update-cluster", epoch: epochOfMember(self.member), ...self.root });
    for (const change of demoteOthers(tx.view, self)) tx.apply(change);
    // A new node has not announced its release, so as a manager it would allow only the first
    // format.
    self.amend?.(tx);
    for (const change of becomeManager(tx.view, self)) tx.apply(change);
  });
  await Promise.all([...written, begun]);
}

function demoteOthers(view: StoreView, { nodeId }: NewEpoch): Change[] {
  const former = view.nodes().filter(({ id }) => id !== nodeId);
  return former.flatMap((other): Change[] => [
    ...roleChanges(other, "worker"),
    ...(other.manager === undefined ? [] : [{ kind: "set-manager", nodeId: other.id } as const]),
  ]);
}

function becomeManager(view: StoreView, { member, node, nodeId }: NewEpoch): Change[] {
  const manager = { memberId: member, address: "" };
  const known = view.node(nodeId);
  if (known !== undefined)
    return [...roleChanges(known, "manager"), { kind: "set-manager", nodeId, manager }];
  return node === undefined ? [] : [{ kind: "create-node", node: { ...node, manager } }];
}

/**
 * Each other node may be lost, or have other volumes by now. A ready node stays ready, so that a loss is noticed as
 * fast as ever. A large cluster needs several commands.
 */
function markUnreported(store: StoreAccess, self: NewEpoch): Promise<void>[] {
  const unmarked = store.committed
    .nodes()
    .filter((node) => node.id !== self.nodeId && !isUnreported(node));
  const commands: Promise<void>[] = [];
  for (let from = 0; from < unmarked.length; from += NODES_PER_COMMAND) {
    const mark = (tx: Transaction): void => {
      for (const { id: nodeId, status } of unmarked.slice(from, from + NODES_PER_COMMAND))
        tx.apply({ kind: "observe-node", nodeId, status: asUnreported(status) });
    };
    commands.push(store.update(mark));
  }
  return commands;
}

function roleChanges(node: Node, desired: "worker" | "manager"): Change[] {
  if (nodeRole(node) === desired) return [];
  return [{ kind: "update-node", nodeId: node.id, spec: { ...node.spec, Role: desired } }];
}
