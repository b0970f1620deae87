/** The UDP flows of the IPv6 proxy. Each client has an IPv4 socket, which receives its answers. */
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";

import { MINUTE_MS } from "../../../shared/core/time.js";
import type { Clock } from "../../../shared/ports/clock.js";

/** The kernel forgets a silent IPv4 flow after the same time (`nf_conntrack_udp_timeout_stream`). */
const IDLE_MS = 2 * MINUTE_MS;

export interface UdpOptions {
  /** The IPv4 address to send to. */
  readonly target: string;
  readonly flowsMax: number;
  readonly clock: Clock;
}

interface Flow {
  readonly key: string;
  readonly upstream: Socket;
  readonly connected: Promise<unknown>;
  /** All flows of the same listener. */
  readonly siblings: Map<string, Flow>;
}

export class UdpFlows {
  readonly #options: UdpOptions;
  /** The time of each flow's last datagram, the oldest first. */
  readonly #usedAtMs = new Map<Flow, number>();

  constructor(options: UdpOptions) {
    this.#options = options;
  }

  /** Forwards the datagrams of a listener until it is closed. */
  serve(listener: Socket, port: number): void {
    const flows = new Map<string, Flow>();
    listener.on("close", () => flows.forEach((flow) => this.#close(flow)));
    listener.on("message", (datagram, client) => {
      const key = `${client.address} ${client.port}`;
      const flow = flows.get(key) ?? { key, siblings: flows, ...this.#connect(port) };
      if (!flows.has(key)) this.#add(flow, listener, client);
      this.#touch(flow);
      void flow.connected.then(() => send(flow.upstream, datagram));
    });
  }

  /** Ends the flows that have been silent for too long. */
  expire(): void {
    const oldestMs = this.#options.clock.nowMs() - IDLE_MS;
    for (const [flow, usedAtMs] of this.#usedAtMs) {
      if (usedAtMs > oldestMs) return;
      this.#close(flow);
    }
  }

  #connect(port: number): Pick<Flow, "connected" | "upstream"> {
    const upstream = createSocket("udp4");
    upstream.connect(port, this.#options.target);
    return { upstream, connected: new Promise((resolve) => upstream.once("connect", resolve)) };
  }

  /** At the limit the oldest flow ends: most clients, such as those of DNS, ask only once. */
  #add(flow: Flow, listener: Socket, client: RemoteInfo): void {
    const [oldest] = this.#usedAtMs.keys();
    if (oldest !== undefined && this.#usedAtMs.size >= this.#options.flowsMax) this.#close(oldest);
    flow.siblings.set(flow.key, flow);
    flow.upstream.on("error", () => this.#close(flow));
    flow.upstream.on("message", (answer) => {
      this.#touch(flow);
      send(listener, answer, client);
    });
  }

  #touch(flow: Flow): void {
    this.#usedAtMs.delete(flow);
    this.#usedAtMs.set(flow, this.#options.clock.nowMs());
  }

  #close(flow: Flow): void {
    if (!this.#usedAtMs.delete(flow)) return;
    flow.siblings.delete(flow.key);
    flow.upstream.close();
  }
}

/** Drops the datagram while the kernel's buffer is full, because Node.js would queue without limit. */
function send(socket: Socket, datagram: Buffer, to?: RemoteInfo): void {
  try {
    if (socket.getSendQueueCount() > 0) return;
    if (to === undefined) socket.send(datagram);
    else socket.send(datagram, to.port, to.address);
  } catch {
    // The socket was closed meanwhile, or the client's port is 0.
  }
}
