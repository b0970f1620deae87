/**
 * Compares the containers that the engine has on cluster networks (desired) with the attachments
 * that the managers have registered (actual). Returns nothing to do where both agree.
 */
import type { NetworkId, TaskId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";

/** A container as the engine reports it. */
export interface ObservedContainer {
  readonly attachmentId: TaskId;
  readonly networks: readonly { readonly networkId: string }[];
}

/** The networks of each attachment of this node, as registered with the managers. */
export type RegisteredAttachments = ReadonlyMap<TaskId, ReadonlySet<string>>;

export interface AttachmentPlan<Container extends ObservedContainer> {
  /** These containers are not registered with the managers, or not for all of their networks. */
  readonly claim: readonly Container[];
  /** Attachments whose container is gone, or which have left these networks. */
  readonly release: readonly Release[];
}

export interface Release {
  readonly attachmentId: TaskId;
  /** The networks that the container has left. The list is empty if the container is gone. */
  readonly networkIds: readonly NetworkId[];
}

/** @param busy attachments whose container is being created: the engine's state is not final */
export function planAttachments<Container extends ObservedContainer>(
  seen: readonly Container[],
  registeredNetworks: RegisteredAttachments,
  busy: ReadonlySet<TaskId>,
): AttachmentPlan<Container> {
  const present = new Map(seen.map((container) => [container.attachmentId, container]));
  const release: Release[] = [];
  for (const [attachmentId, registered] of registeredNetworks) {
    if (busy.has(attachmentId)) continue;
    const container = present.get(attachmentId);
    if (container === undefined) {
      release.push({ attachmentId, networkIds: [] });
      continue;
    }
    const connected = networksOf(container);
    const networkIds = [...registered].filter((id) => !connected.has(id)) as NetworkId[];
    if (networkIds.length > 0) release.push({ attachmentId, networkIds });
  }
  const claim = seen.filter((container) => {
    if (busy.has(container.attachmentId)) return false;
    const registered = registeredNetworks.get(container.attachmentId) ?? new Set();
    return [...networksOf(container)].some((id) => !registered.has(id));
  });
  return { claim, release };
}

export function registeredAttachments(node: NodeNetworks, nodeId: string): RegisteredAttachments {
  const registeredNetworks = new Map<TaskId, Set<string>>();
  for (const { networkId, endpoints } of node.networks)
    for (const { kind, nodeId: home, taskId } of endpoints) {
      if (kind !== "attachment" || home !== nodeId) continue;
      const networks = registeredNetworks.get(taskId) ?? new Set();
      registeredNetworks.set(taskId, networks.add(networkId));
    }
  return registeredNetworks;
}

/** Attachments of this node that the managers have registered as running. */
export function servingAttachments(
  { networks }: NodeNetworks,
  nodeId: string,
): ReadonlySet<TaskId> {
  const ownAttachments = networks
    .flatMap(({ endpoints }) => endpoints)
    .filter((endpoint) => endpoint.kind === "attachment" && endpoint.nodeId === nodeId);
  return new Set(
    ownAttachments.filter(({ state }) => state === "serving").map(({ taskId }) => taskId),
  );
}

function networksOf({ networks }: ObservedContainer): ReadonlySet<string> {
  return new Set(networks.map(({ networkId }) => networkId));
}
