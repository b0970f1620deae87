/** Asks the port of a manager whether its host works. */
import { connect } from "node:tls";

import { parseHostPort } from "../../../shared/rpc/host-port.js";

/** An answer from a host in the same cluster takes milliseconds. */
const ANSWER_LIMIT_MS = 1_000;
const UNREACHABLE = new Set(["EHOSTUNREACH", "EHOSTDOWN", "ENETUNREACH", "ETIMEDOUT"]);

/**
 * Whether a host works although its agent has no session: it refuses connections, or its daemon, which
 * is stopping or starting, completes a TLS handshake. A frozen host accepts connections, and no more.
 * @param address `host:port`
 */
export function answers(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    // Nothing is sent, so it does not matter who answers.
    const options = { rejectUnauthorized: false, timeout: ANSWER_LIMIT_MS };
    const socket = connect({ ...parseHostPort(address), ...options });
    const end = (answer: boolean): void => {
      socket.destroy();
      resolve(answer);
    };
    socket.on("secureConnect", () => end(true));
    socket.on("timeout", () => end(false));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => end(!UNREACHABLE.has(code)));
  });
}
