/**
 * Opens session streams to managers over gRPC, one connection each, and checks whether a manager's
 * host accepts connections.
 */
import { connect } from "node:net";

import { onAbort } from "../../shared/async/signals.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { ClientTrust } from "../../shared/rpc/credentials.js";
import { SESSION } from "../../shared/rpc/dispatcher-rpc.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import { UnreachableError } from "./agent-errors.js";
import type { ManagerStream } from "./session.js";

const NO_ROUTE = ["EHOSTUNREACH", "ENETUNREACH"];

/** @returns the function with which `Agent` opens its sessions. */
export function dispatcherConnector(
  trust: ClientTrust,
  clock: Clock,
): (address: string) => ManagerStream {
  return (address) => {
    // A reused client would apply its own back-off on top of the agent's.
    const client = new RpcClient({ address, trust, clock, keepalive: "heartbeats" });
    const stream = client.open(SESSION);
    onAbort(stream.ended, () => client.close());
    return stream;
  };
}

/**
 * Opens and closes a TCP connection to `address`.
 * @returns this host's local address on that connection.
 * @throws UnreachableError, UnavailableError, or the signal's reason once it is aborted.
 */
export function reachHost(address: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const { host, port } = parseHostPort(address);
    const socket = connect({ host, port });
    socket.once(
      "close",
      onAbort(signal, () => socket.destroy(signal.reason as Error)),
    );
    socket.once("connect", () => {
      const local = socket.localAddress ?? "";
      socket.destroy();
      resolve(local);
    });
    socket.once("error", (cause: NodeJS.ErrnoException) => {
      const errorClass = NO_ROUTE.includes(cause.code ?? "") ? UnreachableError : UnavailableError;
      if (signal.aborted) reject(signal.reason as Error);
      else reject(new errorClass(`${address}: ${cause.message}`, { cause }));
    });
  });
}
