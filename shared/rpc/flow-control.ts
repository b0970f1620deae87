/**
 * The connection below a call of the server, where gRPC has no public setting or access.
 *
 * Flow control of HTTP/2: how much a stream may send before the other side has read it. The default of
 * 64 KiB suits messages, which should not be outdated when they arrive. Copying files waits for the
 * network after each of them, so connections for bulk data have a larger window.
 */
import type { PeerCertificate } from "node:tls";

import type { ServerInterceptingCallInterface } from "@grpc/grpc-js";

export const BULK_WINDOW_BYTES = 512 * 1024;

/** The part of gRPC's own class that its interface does not have. */
interface GrpcCall {
  readonly stream?: {
    readonly session?: {
      settings(values: { readonly initialWindowSize: number }): void;
      ping?: (answered: (error: null) => void) => boolean;
    };
  };
  readonly decoder?: { maxReadMessageLength: number };
  maxReceiveMessageSize?: number;
}

/** Each session is enlarged once: Node destroys one with over ten unacknowledged changes of settings. */
const enlarged = new WeakSet<object>();

/**
 * Enlarges the window for what the client sends on this connection. gRPC has no option for it on
 * the server; without access to the session, the stream is only slower.
 */
export function enlargeWindow(call: ServerInterceptingCallInterface): void {
  const session = (call as GrpcCall).stream?.session;
  if (session === undefined || enlarged.has(session)) return;
  enlarged.add(session);
  session.settings({ initialWindowSize: BULK_WINDOW_BYTES });
}

/**
 * Limits the size of the messages of this call, compressed or not. If gRPC's decoder is not
 * accessible, the server's limit applies.
 */
export function limitMessages(call: ServerInterceptingCallInterface, bytes: number): void {
  const { decoder } = call as GrpcCall;
  if (decoder === undefined) return;
  decoder.maxReadMessageLength = bytes;
  (call as GrpcCall).maxReceiveMessageSize = bytes;
}

/**
 * Answers gRPC's keepalive pings locally, for a call that finds a dead connection itself.
 * @returns a function after which they are sent again
 */
export function pausePings(call: ServerInterceptingCallInterface): () => void {
  const session = (call as GrpcCall).stream?.session;
  if (session === undefined) return () => undefined;
  session.ping = (answered) => {
    queueMicrotask(() => answered(null)); // gRPC starts its timeout after this call
    return true;
  };
  return () => delete session.ping;
}

const certificates = new WeakMap<object, PeerCertificate | undefined>();

/**
 * The caller's verified certificate. It is read once per connection, because that costs a tenth of a
 * forwarded write, and TLS 1.3 cannot replace it.
 */
export function peerCertificateOf(
  call: ServerInterceptingCallInterface,
): PeerCertificate | undefined {
  const connection = (call as GrpcCall).stream?.session ?? call;
  if (!certificates.has(connection))
    certificates.set(connection, call.getAuthContext().sslPeerCertificate);
  return certificates.get(connection);
}
