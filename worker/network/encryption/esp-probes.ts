/** Sends encrypted probes to other hosts, and reads how many encrypted packets have arrived from them. */
import { createSocket } from "node:dgram";
import { once } from "node:events";

import { isIpv6, type Underlay } from "../../../shared/model/node-networks.js";
import { ENCRYPTED_SOURCE_PORT } from "../kernel/core/parse-overlay.js";
import type { Kernel } from "../kernel/kernel.js";
import { openBound } from "../netlink/system-calls.js";
import { parseReceived } from "./core/parse-xfrm.js";

/** As a VXLAN header this belongs to no network, so the peer's kernel decrypts, counts and drops it. */
const PROBE = new Uint8Array(16);

export interface EspProbes {
  send(own: Underlay, peers: readonly string[]): Promise<void>;
  /** @returns the number of packets, by the sender's address */
  countReceived(own: Underlay): Promise<ReadonlyMap<string, number>>;
}

export function kernelProbes(kernel: Kernel): EspProbes {
  return {
    send: (own, peers) => sendProbes(kernel, own, peers),
    async countReceived({ address }) {
      const { stdout } = await kernel.run(["ip", "-statistics", "xfrm", "state", "list"]);
      return parseReceived(stdout, address);
    },
  };
}

/** The probes have the ports of encrypted networks, so the same policy encrypts them. */
async function sendProbes(
  kernel: Kernel,
  { address, port }: Underlay,
  peers: readonly string[],
): Promise<void> {
  const fd = await openBound(kernel.namespace, "udp", address, ENCRYPTED_SOURCE_PORT);
  const socket = createSocket(isIpv6(address) ? "udp6" : "udp4");
  try {
    const listening = once(socket, "listening");
    socket.bind({ fd });
    await listening;
    // A probe that this host refuses to send does not arrive, which the peer reports.
    const sent = peers.map((peer) => new Promise((done) => socket.send(PROBE, port, peer, done)));
    await Promise.all(sent);
  } finally {
    socket.close();
  }
}
