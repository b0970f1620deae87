/** Requests of a node to the registry of a manager: HTTP on a bulk connection of the cluster. */
import { type ClientRequest, type IncomingMessage, request, type RequestOptions } from "node:http";

import { onAbort } from "../async/signals.js";
import { UnavailableError } from "../errors/cluster-error.js";
import { openBulkConnection } from "../rpc/bulk-connection.js";
import type { TlsIdentity } from "../rpc/tls-identity.js";

/** A request for images has this word where other requests have the id of a stream. */
export const IMAGES_STREAM = "images";

/** A dead manager must not delay a pull for long, because the others have the image too. */
const CONNECT_TIMEOUT_MS = 3_000;
/** A manager that is busy with the request sends the status 102 more often than this. */
const SILENCE_LIMIT_MS = 30_000;

/** The caller ends the request. @throws UnavailableError */
export function openManagerRequest(
  { address, identity }: { readonly address: string; readonly identity: TlsIdentity },
  options: RequestOptions,
): Promise<ClientRequest> {
  return new Promise((resolve, reject) => {
    const { signal } = options;
    signal?.throwIfAborted();
    const socket = openBulkConnection({ address, streamId: IMAGES_STREAM }, identity, (secure) => {
      if (socket.destroyed) return;
      socket.setTimeout(0);
      secure.setTimeout(SILENCE_LIMIT_MS, () => secure.destroy(new Error("it does not answer")));
      resolve(request({ ...options, createConnection: () => secure }));
    });
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy());
    // A request that begins aborted would report that before its caller listens.
    const unlisten = onAbort(signal, () => socket.destroy());
    socket.once("close", () => {
      unlisten();
      reject(new UnavailableError(`cannot connect to ${address}`));
    });
  });
}

/** Sends a request without a body. @throws UnavailableError */
export async function askManager(
  ...[target, options]: Parameters<typeof openManagerRequest>
): Promise<IncomingMessage> {
  const sent = await openManagerRequest(target, options);
  return await new Promise((resolve, reject) => {
    sent.on("error", (cause) => {
      reject(new UnavailableError(`${target.address}: ${cause.message}`, { cause }));
    });
    sent.on("response", resolve).end();
  });
}
