/** RPC methods for containers that users connect to networks (`proto/attachments.proto`). */
import type { AttachRequest, DetachRequest, ObserveRequest } from "../model/attachment.js";
import type { NetworkId, TaskId } from "../model/ids.js";
import { converted, methodAt } from "./protocol.js";
import { ANY_NODE, type Empty, type UnaryMethod } from "./rpc-method.js";

export interface AllocatedNetwork {
  readonly networkId: NetworkId;
  readonly name: string;
  readonly addresses: readonly string[];
}

export interface AttachResponse {
  /** All networks of the container. */
  readonly networks: readonly AllocatedNetwork[];
}

/**
 * Connects a container to networks, in addition to its current ones. Responds once the addresses
 * are allocated.
 * @throws NotFoundError the network does not exist; PermissionDeniedError it is not attachable;
 *   FailedPreconditionError no address is free
 */
export const ATTACH: UnaryMethod<AttachRequest, AttachResponse> = {
  ...methodAt("/skep.attachments.v1.Attachments/Attach"),
  callers: ANY_NODE,
  request: converted("skep.attachments.v1.AttachRequest", (request) => request, withId),
};

/** @throws NotFoundError the attachment does not exist */
export const OBSERVE: UnaryMethod<ObserveRequest, Empty> = {
  ...methodAt("/skep.attachments.v1.Attachments/Observe"),
  callers: ANY_NODE,
  request: converted(
    "skep.attachments.v1.ObserveRequest",
    ({ state, ...rest }) => ({ ...rest, serving: state === "serving" }),
    ({ serving, ...rest }): ObserveRequest => ({
      ...withId(rest),
      state: serving ? "serving" : "silent",
    }),
  ),
};

export const DETACH: UnaryMethod<DetachRequest, Empty> = {
  ...methodAt("/skep.attachments.v1.Attachments/Detach"),
  callers: ANY_NODE,
  request: converted("skep.attachments.v1.DetachRequest", (request) => request, withId),
};

function withId<T extends { readonly id: string }>(request: T): T & { readonly id: TaskId } {
  return { ...request, id: request.id as TaskId };
}
