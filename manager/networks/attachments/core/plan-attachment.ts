/**
 * Computes the change of an attachment from a request of its node. Idempotent: repeating a request
 * produces no change.
 */
import {
  FailedPreconditionError,
  NotFoundError,
  PermissionDeniedError,
} from "../../../../shared/errors/cluster-error.js";
import type {
  Attachment,
  AttachRequest,
  DetachRequest,
  ObserveRequest,
} from "../../../../shared/model/attachment.js";
import { needsIpsec } from "../../../../shared/model/encryption-switch.js";
import type { NetworkId, NodeId, TaskId } from "../../../../shared/model/ids.js";
import {
  isIngress,
  isRemoved,
  type Network,
  networkName,
} from "../../../../shared/model/network.js";
import { encryptionProblem, type Node, nodeHostname } from "../../../../shared/model/node.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * Adds networks to the attachment, creating it if necessary.
 * @throws NotFoundError, PermissionDeniedError with Docker's messages; FailedPreconditionError the
 *   node cannot encrypt the network
 */
export function planAttach(
  view: StoreView,
  nodeId: NodeId,
  atMs: number,
  { id, containerName, networks }: AttachRequest,
): Change | undefined {
  const before = attachmentOfNode(view, nodeId, id);
  const current = new Map(before?.networks.map((network) => [network.networkId, network]));
  for (const { target, aliases, wanted } of networks) {
    const network = attachableNetwork(view, target, current);
    checkEncryption(network, view.node(nodeId));
    const { id: networkId } = network;
    current.set(networkId, { networkId, aliases, wanted });
  }
  const base = before ?? {
    id,
    version: 0,
    createdAtMs: atMs,
    updatedAtMs: atMs,
    nodeId,
    containerName,
    containerId: "",
    state: "silent",
  };
  return putIfChanged(before, { ...base, networks: [...current.values()] });
}

/** @throws NotFoundError */
export function planObserve(
  view: StoreView,
  nodeId: NodeId,
  observed: ObserveRequest,
): Change | undefined {
  const before = attachmentOfNode(view, nodeId, observed.id);
  if (before === undefined) throw new NotFoundError("task", observed.id);
  return putIfChanged(before, { ...before, ...observed });
}

export function planDetach(
  view: StoreView,
  nodeId: NodeId,
  { id, networkIds }: DetachRequest,
): Change | undefined {
  const before = attachmentOfNode(view, nodeId, id);
  if (before === undefined) return undefined;
  const networks = before.networks.filter(({ networkId }) => !networkIds.includes(networkId));
  if (networkIds.length === 0 || networks.length === 0)
    return { kind: "remove-attachment", attachmentId: id };
  return putIfChanged(before, { ...before, networks });
}

/**
 * After a failed allocation, this removes the networks on which the attachment has no addresses.
 */
export function planRemoveUnallocated(view: StoreView, id: TaskId): Change | undefined {
  const before = view.attachment(id);
  if (before === undefined) return undefined;
  const has = new Set(before.addresses?.map(({ networkId }) => networkId));
  const networks = before.networks.filter(({ networkId }) => has.has(networkId));
  if (networks.length === 0) return { kind: "remove-attachment", attachmentId: id };
  return putIfChanged(before, { ...before, networks });
}

function putIfChanged(before: Attachment | undefined, after: Attachment): Change | undefined {
  if (before !== undefined && canonicalText(before) === canonicalText(after)) return undefined;
  return { kind: "put-attachment", attachment: after };
}

function attachmentOfNode(view: StoreView, nodeId: NodeId, id: TaskId): Attachment | undefined {
  const attachment = view.attachment(id);
  if (attachment === undefined || attachment.nodeId === nodeId) return attachment;
  throw new FailedPreconditionError(`attachment ${id} belongs to another node`);
}

/**
 * Networks that the attachment is already on are accepted even if they have stopped being
 * attachable.
 */
function attachableNetwork(
  view: StoreView,
  target: string,
  current: ReadonlyMap<NetworkId, unknown>,
): Network {
  const network = view.network(target as NetworkId) ?? view.networkByName(target);
  if (network === undefined || isRemoved(network)) throw new NotFoundError("network", target);
  const isAttachable = network.spec.Attachable === true && !isIngress(network);
  if (isAttachable || current.has(network.id)) return network;
  throw new PermissionDeniedError(`network ${target} not manually attachable`);
}

function checkEncryption(network: Network, node: Node | undefined): void {
  const reason = node && needsIpsec(network) ? encryptionProblem(node) : undefined;
  if (reason === undefined || node === undefined) return;
  throw new FailedPreconditionError(
    `network ${networkName(network.spec)} is encrypted, and node ${nodeHostname(node)} ${reason}`,
  );
}
