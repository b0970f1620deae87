/**
 * Finds out whether this host reaches another node. Every attempt opens a connection of its own,
 * because the kernel would repeat a lost SYN only after a second.
 */
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { connect, isIPv6, type Socket } from "node:net";

import {
  type Probe,
  PROBE_ATTEMPTS,
  PROBE_INTERVAL_MS,
  type Reach,
} from "../../shared/model/probe.js";
import type { Clock } from "../../shared/ports/clock.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import { NONCE_BYTES, probeRequest } from "./probe-datagram.js";

/** Counts attempts and not time, so that a stall of this process is not taken for the node's silence. */
export function probeNode({ address, nodeId }: Probe, clock: Clock): Promise<Reach> {
  const { host, port } = parseHostPort(address);
  const reach = { hostAnswers: false, daemonAnswers: false };
  const nonce = randomBytes(NONCE_BYTES);
  const datagrams = createSocket(isIPv6(host) ? "udp6" : "udp4");
  datagrams.on("error", () => undefined); // counts as no answer
  datagrams.on("message", (reply) => (reach.daemonAnswers ||= reply.equals(nonce)));
  const connections: Socket[] = [];
  const tryHost = (): Socket =>
    connect({ host, port })
      .on("connect", () => (reach.hostAnswers = true))
      .on("error", ({ code }: NodeJS.ErrnoException) => {
        reach.hostAnswers ||= code === "ECONNREFUSED";
      });
  return new Promise((resolve) => {
    const attempt = (left: number): void => {
      if (left === 0 || (reach.hostAnswers && reach.daemonAnswers)) {
        for (const connection of connections) connection.destroy();
        datagrams.close();
        resolve(reach);
        return;
      }
      if (!reach.hostAnswers) connections.push(tryHost());
      if (!reach.daemonAnswers) datagrams.send(probeRequest(nodeId, nonce), port, host);
      clock.after(PROBE_INTERVAL_MS, () => attempt(left - 1));
    };
    attempt(PROBE_ATTEMPTS);
  });
}
