/**
 * Watches on which ports the programs of this host listen. A published port would take their
 * connections, so the managers refuse it to operators, and never choose it.
 */
import { readFile } from "node:fs/promises";

import { pause } from "../../shared/async/signals.js";
import type { IngressPort } from "../../shared/model/node-networks.js";
import { portKey } from "../../shared/model/port-key.js";
import type { Clock } from "../../shared/ports/clock.js";
import { proxiedPorts } from "./ipv6/core/proxied-ports.js";

const PERIOD_MS = 10_000;
/** Keeps the node's description small. The lowest ports are those that matter. */
const PORTS_MAX = 1_000;
/** Linux gives the ports from this one on to clients, whose UDP sockets look like those of servers. */
const EPHEMERAL_MIN = 32_768;
/** These match the local port of a socket without a peer in `/proc/net/tcp` and `udp` (proc(5)). */
const SOCKETS = { tcp: /:([\dA-F]{4}) 0+:0000 0A /g, udp: /:([\dA-F]{4}) 0+:0000 07 /g };

export class ListeningPorts {
  /** The ports, such as `22/tcp`, the lowest first. */
  current: readonly string[] = [];
  readonly #clock: Clock;
  readonly #onChange: () => void;
  readonly #published: () => readonly IngressPort[];
  #seen: ReadonlySet<string> = new Set();
  #lastPublished: readonly IngressPort[] = [];

  /** @param published the ports of the routing mesh, on which Skep's own proxy listens for IPv6 */
  constructor(clock: Clock, onChange: () => void, published: () => readonly IngressPort[]) {
    this.#published = published;
    this.#clock = clock;
    this.#onChange = onChange;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.read();
      await pause(this.#clock, PERIOD_MS, signal);
    }
  }

  async read(): Promise<void> {
    const all = (await Promise.all([portsOf("tcp"), portsOf("udp")])).flat();
    // The proxy closes a port a moment after it was removed.
    const published = [...this.#lastPublished, ...this.#published()];
    this.#lastPublished = this.#published();
    const proxied = new Set(
      published.flatMap(proxiedPorts).map(({ port, protocol }) => portKey(port, protocol)),
    );
    const found = all.filter(({ isIpv6, key }) => !isIpv6 || !proxied.has(key));
    const lasting = found
      .toSorted((a, b) => a.port - b.port)
      .filter(
        ({ key, port }) => port < EPHEMERAL_MIN || key.endsWith("tcp") || this.#seen.has(key),
      );
    this.#seen = new Set(found.map(({ key }) => key));
    const current = [...new Set(lasting.map(({ key }) => key))].slice(0, PORTS_MAX);
    if (current.join() === this.current.join()) return;
    this.current = current;
    this.#onChange();
  }
}

async function portsOf(
  protocol: "tcp" | "udp",
): Promise<{ key: string; port: number; isIpv6: boolean }[]> {
  // A kernel without IPv6 has no second table.
  const read = (name: string): Promise<string> =>
    readFile(`/proc/thread-self/net/${name}`, "latin1").catch(() => "");
  const tables = await Promise.all([read(protocol), read(`${protocol}6`)]);
  return tables.flatMap((table, index) =>
    [...table.matchAll(SOCKETS[protocol])].map(([, hex = ""]) => {
      const port = Number.parseInt(hex, 16);
      return { key: portKey(port, protocol), port, isIpv6: index === 1 };
    }),
  );
}
