/** Carries rounds between hosts: the calls on one gRPC connection that stays open, and each snapshot on a bulk connection. */
import type { Duplex } from "node:stream";

import { abortable, onAbort } from "../../../shared/async/signals.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { ID_LENGTH } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { openBulkConnection } from "../../../shared/rpc/bulk-connection.js";
import { authenticatedNode, type Caller } from "../../../shared/rpc/caller.js";
import {
  BEGIN_ROUND,
  COMMIT_ROUND,
  OFFER_SNAPSHOT,
  POLL_TRANSFER,
  SNAPSHOT_STREAM,
} from "../../../shared/rpc/rounds-rpc.js";
import { RpcClient } from "../../../shared/rpc/rpc-client.js";
import type { UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { IdentitySource } from "../../../shared/rpc/tls-identity.js";
import type { Receiver } from "./receiver.js";
import type { Dial } from "./round-link.js";

/** The callers' own limits are shorter. */
const CALL_TIMEOUT_MS = 5 * MINUTE_MS;
/** A primary writes the id of its transfer right after the handshake. */
const HEADER_LIMIT_MS = 30 * SECOND_MS;
/** A connection is idle while `btrfs send` reads metadata, and firewalls forget idle connections. */
const KEEPALIVE_MS = 30 * SECOND_MS;

export function rpcDial(identity: IdentitySource, clock: Clock): Dial {
  return ({ address, receiverId }) => {
    const trust = { kind: "peer", identity, nodeId: receiverId } as const;
    const open = (): RpcClient =>
      new RpcClient({ address, trust, clock, callTimeoutMs: CALL_TIMEOUT_MS });
    let client = open();
    let isClosed = false;
    const caller =
      <Request, Response>(method: UnaryMethod<Request, Response>) =>
      async (request: Request, signal: AbortSignal): Promise<Response> => {
        const used = client;
        try {
          return await used.call(method, request, { signal });
        } catch (error) {
          // After a call without an answer, a new connection works sooner than the kernel repairs the old one.
          if (signal.aborted && client === used && !isClosed) {
            used.close();
            client = open();
          }
          throw error;
        }
      };
    return {
      begin: caller(BEGIN_ROUND),
      offer: caller(OFFER_SNAPSHOT),
      poll: caller(POLL_TRANSFER),
      commit: caller(COMMIT_ROUND),
      async connect(transferId, signal) {
        const target = { address, streamId: SNAPSHOT_STREAM, peerId: receiverId };
        const connection = await connectBulk(target, identity, signal);
        connection.write(transferId);
        return connection;
      },
      close() {
        isClosed = true;
        client.close();
      },
    };
  };
}

function connectBulk(
  target: Parameters<typeof openBulkConnection>[0],
  { current }: IdentitySource,
  signal: AbortSignal,
): Promise<Duplex> {
  const connecting = new Promise<Duplex>((resolve, reject) => {
    const socket = openBulkConnection(target, current, (secure) => {
      unlisten();
      resolve(secure);
    });
    const unlisten = onAbort(signal, () => socket.destroy());
    socket.setKeepAlive(true, KEEPALIVE_MS);
    socket.once("close", () =>
      reject(new UnavailableError(`failed to connect to ${target.address} for a snapshot`)),
    );
  });
  return abortable(connecting, signal);
}

export function serveRounds(
  server: Pick<RpcServer, "bulk" | "unary">,
  receiver: Receiver,
  clock: Clock,
): void {
  const idOf = (caller: Caller) => authenticatedNode(caller).nodeId;
  server.unary(BEGIN_ROUND, (request, caller) => receiver.begin(idOf(caller), request));
  server.unary(OFFER_SNAPSHOT, (request, caller) => receiver.offer(idOf(caller), request));
  server.unary(POLL_TRANSFER, (request, caller) => receiver.poll(idOf(caller), request));
  server.unary(COMMIT_ROUND, (request, caller) => receiver.commit(idOf(caller), request));
  server.bulk((socket, { nodeId }) => {
    const limit = clock.after(HEADER_LIMIT_MS, () => socket.destroy());
    const readHeader = (): void => {
      const header = socket.read(ID_LENGTH) as Buffer | null;
      if (header === null) return;
      limit.cancel();
      socket.off("readable", readHeader);
      receiver.accept(nodeId, header.toString("latin1"), socket);
    };
    socket.on("readable", readHeader).once("close", () => limit.cancel());
  }, SNAPSHOT_STREAM);
}
