/**
 * An attachment: a container that a user runs (`docker run --network`) on cluster networks. It is
 * not a task, and the cluster never places or replaces it. But it has addresses and appears among
 * the endpoints of its networks like a task, so it uses the same type of id.
 */
import type { NetworkId, NodeId, TaskId } from "./ids.js";
import type { NetworkAddresses } from "./network.js";
import type { Endpoint } from "./node-networks.js";

export interface Attachment {
  readonly id: TaskId;
  /** Sequence number of the store at the last change by its node. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The container's node, which alone may change the attachment. */
  readonly nodeId: NodeId;
  readonly containerName: string;
  /** Empty until the engine has created the container. */
  readonly containerId: string;
  /** `serving`: it is running, and its names resolve to it. */
  readonly state: Endpoint["state"];
  readonly networks: readonly AttachedNetwork[];
  /** Assigned by the allocator, one per family and network; absent until then. */
  readonly addresses?: readonly NetworkAddresses[];
  /** Why the allocation failed. */
  readonly error?: string;
}

export interface AttachedNetwork {
  readonly networkId: NetworkId;
  /** Additional DNS names on this network only. */
  readonly aliases: readonly string[];
  /** Requested addresses (`--ip`), at most one per family. */
  readonly wanted: readonly string[];
}

export interface RequestedNetwork extends Pick<AttachedNetwork, "aliases" | "wanted"> {
  /** Id or name, as given by the user. */
  readonly target: string;
}

/** Puts the container on networks, in addition to its current ones. */
export interface AttachRequest {
  readonly id: TaskId;
  readonly containerName: string;
  readonly networks: readonly RequestedNetwork[];
}

export type ObserveRequest = Pick<Attachment, "id" | "containerName" | "containerId" | "state">;

export interface DetachRequest {
  readonly id: TaskId;
  /** Empty: all networks. */
  readonly networkIds: readonly NetworkId[];
}

/** Whether it has addresses on all of its networks. */
export function isAllocated({ addresses = [], networks }: Attachment): boolean {
  return networks.every(({ networkId }) =>
    addresses.some((assigned) => assigned.networkId === networkId),
  );
}
