/**
 * Connections for bulk data, on the port of the RPC server: TLS alone, because gRPC and HTTP/2 need
 * more than twice the processor time per byte. Agents open them for an `OPEN_TUNNEL` stream, which
 * stays open and detects a dead host.
 *
 * A connection begins with a byte that TLS does not begin with. The server name in its handshake is
 * the id of the stream.
 */
import { connect as connectTcp, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connect, createServer, type Server, type TLSSocket } from "node:tls";

import type { NodeId } from "../model/ids.js";
import { nodeTls, peerTls, secureContextOptions } from "./credentials.js";
import { parseHostPort } from "./host-port.js";
import type { IdentitySource, TlsIdentity } from "./tls-identity.js";

/** Types of TLS records are from 20 to 24 (RFC 8446 §5.1). */
const FIRST_BYTE = 0;

const ignoreError = (): void => undefined;

/**
 * Opens a connection from a node to a manager, or to the node with the id `peerId`.
 * @param opened is not called if it fails; the returned socket then closes
 */
export function openBulkConnection(
  target: { readonly address: string; readonly streamId: string; readonly peerId?: NodeId },
  identity: TlsIdentity,
  opened: (socket: TLSSocket) => void,
): Socket {
  const { host, port } = parseHostPort(target.address);
  const socket = connectTcp({ host, port, allowHalfOpen: true, noDelay: true });
  socket.on("error", ignoreError);
  socket.once("connect", () => {
    socket.write(Buffer.of(FIRST_BYTE));
    const tls = target.peerId === undefined ? nodeTls(identity) : peerTls(identity, target.peerId);
    const secure = connect({ ...tls, socket, servername: target.streamId });
    secure.on("error", ignoreError);
    secure.once("secureConnect", () => opened(secure));
  });
  return socket;
}

/**
 * Closes the socket and the stream together. Only the stream can detect that the other host is
 * dead.
 */
export function bindToStream(socket: Duplex, stream: Duplex): void {
  stream.resume();
  stream.once("close", () => socket.destroy());
  socket.once("close", () => stream.destroy());
  if (stream.destroyed) socket.destroy();
}

/** The bulk connections of an RPC server. */
export class BulkServer {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #unsubscribe: () => void;

  /** @param accept receives connections of nodes whose certificate is from this cluster's root */
  constructor(identity: IdentitySource, accept: (socket: TLSSocket) => void) {
    const verification = { requestCert: true, rejectUnauthorized: true };
    this.#server = createServer({ ...secureContextOptions(identity.current), ...verification });
    this.#server.on("secureConnection", (socket) => {
      socket.on("error", ignoreError);
      accept(socket);
    });
    this.#unsubscribe = identity.onRenewed(() => {
      this.#server.setSecureContext(secureContextOptions(identity.current));
    });
  }

  /**
   * @param socket has received its first bytes
   * @returns whether it is a bulk connection, and now belongs to this server
   */
  take(socket: Socket): boolean {
    const first = socket.read(1) as Buffer;
    if (first[0] !== FIRST_BYTE) {
      socket.unshift(first);
      return false;
    }
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    socket.allowHalfOpen = true;
    this.#server.emit("connection", socket);
    return true;
  }

  close(): void {
    this.#unsubscribe();
    for (const socket of this.#sockets) socket.destroy();
  }
}
