/** Finds out whether another host is reachable. Its kernel answers, so its daemons may be stopped or busy. */
import { connect, type Socket } from "node:net";

import type { Clock } from "../../shared/ports/clock.js";
import type { HostPort } from "../../shared/rpc/host-port.js";

/**
 * Each attempt opens a connection of its own, because the kernel would repeat a lost SYN only after
 * a second.
 */
const ATTEMPTS = 8;
const INTERVAL_MS = 50;

/**
 * Counts attempts and not time, so that a stall of this process is not taken for the host's silence.
 * @param addresses of one host, which are tried in turn
 */
export function probeHost(addresses: readonly HostPort[], clock: Clock): Promise<boolean> {
  const connections: Socket[] = [];
  let isReached = false;
  const open = (address: HostPort): Socket =>
    connect(address)
      .on("connect", () => (isReached = true))
      .on("error", ({ code }: NodeJS.ErrnoException) => (isReached ||= code === "ECONNREFUSED"));
  return new Promise((resolve) => {
    const attempt = (): void => {
      const address = addresses[connections.length % addresses.length];
      if (isReached || address === undefined || connections.length === ATTEMPTS) {
        for (const connection of connections) connection.destroy();
        resolve(isReached);
        return;
      }
      connections.push(open(address));
      clock.after(INTERVAL_MS, attempt);
    };
    attempt();
  });
}
