/**
 * Declares an RPC method: its path, the allowed callers, and the codecs of its messages. Shared by
 * client and server, so that the access check cannot be omitted.
 */
import type { NodeRole } from "../model/node.js";

export interface Codec<T> {
  readonly encode: (message: T) => Uint8Array;
  /** @throws if the bytes are malformed; the call then fails */
  readonly decode: (bytes: Uint8Array) => T;
}

/** A message without fields. */
export type Empty = Record<string, never>;

/** `anyone`: also hosts without a certificate. Otherwise the allowed roles. */
export type AllowedCallers = "anyone" | readonly NodeRole[];

export const ANY_NODE: AllowedCallers = ["worker", "manager"];

interface MethodDeclaration<Request, Response> {
  /** `/package.Service/Method` */
  readonly path: string;
  readonly callers: AllowedCallers;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}

/** One request, one response. */
export interface UnaryMethod<Request, Response> extends MethodDeclaration<Request, Response> {
  readonly kind: "unary";
}

/** A bidirectional stream, which lasts until either side ends it. */
export interface StreamMethod<Up, Down> extends MethodDeclaration<Up, Down> {
  readonly kind: "stream";
  /** `bulk`: for streams with a connection of their own (`flow-control.ts`). */
  readonly content?: "bulk";
  /** `heartbeats`: the handler finds a dead connection itself, so the server does not ping it. */
  readonly keepalive?: "heartbeats";
}

export type RpcMethod = Pick<UnaryMethod<never, never>, "path" | "callers"> &
  Pick<StreamMethod<never, never>, "content">;

/** Wraps the bytes in a `Buffer`, as gRPC requires, without copying. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
