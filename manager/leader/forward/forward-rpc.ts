/** The calls by which followers forward requests to the leader (`proto/forward.proto`). */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { NODE_ROLES } from "../../../shared/model/node.js";
import type { Caller } from "../../../shared/rpc/caller.js";
import { converted, type Decoded, type Encodable, methodAt } from "../../../shared/rpc/protocol.js";
import { isSet } from "../../../shared/rpc/protos.js";
import type { UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { CertifiedNode } from "../../../shared/rpc/tls-identity.js";

/** A request of the public API, as the routes see it. */
export interface HttpRequest {
  readonly method: string;
  /** Path and query, without the API's version. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export interface ForwardedCall {
  readonly path: string;
  readonly request: Uint8Array;
  readonly caller: Caller;
}

export const REQUEST: UnaryMethod<HttpRequest, HttpAnswer> = {
  ...methodAt("/skep.forward.v1.Forward/Request"),
  callers: ["manager"],
};

export const REQUESTS: UnaryMethod<
  { readonly requests: readonly HttpRequest[] },
  { readonly answers: readonly HttpAnswer[] }
> = {
  ...methodAt("/skep.forward.v1.Forward/Requests"),
  callers: ["manager"],
};

export const CALL: UnaryMethod<ForwardedCall, { readonly response: Uint8Array }> = {
  ...methodAt("/skep.forward.v1.Forward/Call"),
  callers: ["manager"],
  request: converted("skep.forward.v1.ForwardedCall", callToWire, callFromWire),
};

function callToWire({
  path,
  request,
  caller,
}: ForwardedCall): Encodable<"skep.forward.v1.ForwardedCall"> {
  return { path, request, callerAddress: caller.address, caller: caller.node ?? null };
}

function callFromWire({
  path,
  request,
  callerAddress,
  caller,
}: Decoded<"skep.forward.v1.ForwardedCall">): ForwardedCall {
  const node = isSet(caller) ? certifiedNodeFromWire(caller) : undefined;
  return { path, request, caller: { address: callerAddress, ...(node && { node }) } };
}

function certifiedNodeFromWire(wire: Decoded<"skep.forward.v1.CertifiedNode">): CertifiedNode {
  const role = NODE_ROLES.find((known) => known === wire.role);
  if (role === undefined) throw new InvalidArgumentError(`invalid node role ${wire.role}`);
  return { ...wire, role };
}
