/**
 * Answers on the IPv6 addresses of the host for the ports of the routing mesh. It passes connections
 * and datagrams on to the same port on IPv4, where the kernel chooses the task.
 *
 * It runs in the DNS server's process, so its connections outlive `skepd`. A port that another
 * program holds on IPv6 stays with that program, and is tried again periodically.
 */
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { readFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { networkInterfaces } from "node:os";

import { backOffMs } from "../../../shared/core/back-off.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import type { Timer } from "../../../shared/ports/clock.js";
import { type HostAddress, listenersFor, type ProxiedPort } from "./core/proxied-ports.js";
import { TcpConnections, type TcpOptions } from "./tcp-connections.js";
import { UdpFlows, type UdpOptions } from "./udp-flows.js";

/**
 * The first checks after a change follow quickly, because the previous process releases its ports
 * within a moment. Later ones find new addresses of the host, and ports that have become free.
 */
const CHECKS = { firstMs: 10, limitMs: 5_000 };
/** This bounds memory: a socket with a slow peer buffers two reads of 64 KiB. */
const SOCKETS_MAX = 16_384;
/** The kernel forgets a half-closed IPv4 connection after that time (`nf_conntrack_tcp_timeout_fin_wait`). */
const HALF_CLOSED_MS = 2 * MINUTE_MS;

export interface Ipv6ProxyOptions extends TcpOptions, UdpOptions {
  readonly listenersMax: number;
}

type Limits = Omit<Ipv6ProxyOptions, "clock" | "report" | "target">;

/**
 * Divides the process's file descriptors into eighths: four for listeners, two for TCP connections,
 * which have a socket on each side, and one for UDP flows. The last one remains for the DNS server.
 */
export function proxyLimits(): Limits {
  const [, files] = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8")) ?? [];
  const eighth = Math.floor(Number(files) / 8);
  const max = Math.min(SOCKETS_MAX, eighth);
  return {
    listenersMax: 4 * eighth,
    connectionsMax: max,
    flowsMax: max,
    halfClosedMs: HALF_CLOSED_MS,
  };
}

export class Ipv6Proxy {
  readonly #options: Ipv6ProxyOptions;
  readonly #connections: TcpConnections;
  readonly #flows: UdpFlows;
  readonly #listeners = new Map<string, Server | UdpSocket>();
  #ports: readonly ProxiedPort[] = [];
  /** The number of checks since the ports changed. */
  #checks = 0;
  #timer: Timer | undefined;

  constructor(options: Ipv6ProxyOptions) {
    this.#options = options;
    this.#connections = new TcpConnections(options);
    this.#flows = new UdpFlows(options);
  }

  get hasConnections(): boolean {
    return this.#connections.count > 0;
  }

  /** The TCP connections of a port that is removed stay open. Its UDP flows end. */
  update(ports: readonly ProxiedPort[]): void {
    if (JSON.stringify(ports) === JSON.stringify(this.#ports)) return;
    this.#ports = ports;
    this.#checks = 0;
    this.#check();
  }

  #check(): void {
    const { clock, listenersMax, report } = this.#options;
    const all = listenersFor(this.#ports, hostAddresses());
    if (all.length > listenersMax)
      report(`the limit of open files allows only ${listenersMax} listening sockets`);
    const wanted = new Map(all.slice(0, listenersMax).map((port) => [nameOf(port), port]));
    for (const name of this.#listeners.keys()) if (!wanted.has(name)) this.#close(name);
    for (const [name, port] of wanted) if (!this.#listeners.has(name)) this.#listen(name, port);
    this.#flows.expire();
    this.#timer?.cancel();
    if (this.#ports.length === 0) return;
    this.#timer = clock.after(backOffMs(CHECKS, ++this.#checks), () => this.#check());
  }

  #listen(name: string, port: ProxiedPort): void {
    const listener = port.protocol === "tcp" ? this.#listenTcp(port) : this.#listenUdp(port);
    this.#listeners.set(name, listener);
    listener.on("error", ({ code, syscall }: NodeJS.ErrnoException) => {
      // Other errors concern a single client.
      if (syscall !== "listen" && syscall !== "bind") return;
      if (this.#listeners.get(name) === listener) this.#close(name);
      // During the first checks, the previous process may still hold the port.
      const isLasting = backOffMs(CHECKS, this.#checks) === CHECKS.limitMs;
      if (isLasting) this.#options.report(`cannot listen on ${name}: ${code}`);
    });
  }

  #listenTcp({ address: host, port }: ProxiedPort): Server {
    return createServer({ allowHalfOpen: true }, (client) =>
      this.#connections.accept(client, port),
    ).listen({ host, port, ipv6Only: true });
  }

  #listenUdp({ address, port }: ProxiedPort): UdpSocket {
    const socket = createSocket("udp6");
    this.#flows.serve(socket, port);
    return socket.bind(port, address);
  }

  #close(name: string): void {
    this.#listeners.get(name)?.close();
    this.#listeners.delete(name);
  }
}

function nameOf({ address, port, protocol }: ProxiedPort): string {
  return `[${address}]:${port}/${protocol}`;
}

function hostAddresses(): HostAddress[] {
  return Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .filter(({ family }) => family === "IPv6")
    .map(({ address, scopeid }) => ({ address, isLinkLocal: scopeid !== 0 }));
}
