/** The RPC with which a node asks which images services name (`proto/images.proto`). */
import { methodAt } from "./protocol.js";
import { ANY_NODE, type UnaryMethod } from "./rpc-method.js";

export interface FindNamedRequest {
  readonly images: readonly string[];
}

export interface FindNamedResponse {
  readonly named: readonly string[];
}

export const FIND_NAMED_IMAGES: UnaryMethod<FindNamedRequest, FindNamedResponse> = {
  ...methodAt("/skep.images.v1.Images/FindNamed"),
  callers: ANY_NODE,
};
