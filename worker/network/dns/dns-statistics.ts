/**
 * The DNS server's counters, read by `skepd` over a unix socket in the server's folder: the two are
 * separate processes, and the server outlives `skepd`.
 */
import { rmSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { text } from "node:stream/consumers";

import type { Sample } from "../../../shared/metrics/core/metric.js";

/** The socket is in the server's folder. */
export const STATISTICS_SOCKET = "statistics.sock";

/** The usual names of the response codes (RFC 1035 §4.1.1), by their number. */
const CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN"];
const CODE_AT = 3;
const CODE_BITS = 0x0f;

export class DnsStatistics {
  readonly #responses = new Map<string, number>();

  countResponse(message: Uint8Array): void {
    const code = (message[CODE_AT] ?? 0) & CODE_BITS;
    const name = CODES[code] ?? "other";
    this.#responses.set(name, (this.#responses.get(name) ?? 0) + 1);
  }

  get samples(): readonly Sample[] {
    return [...this.#responses].map(([code, value]) => ({ labels: { code }, value }));
  }

  /** Sends the samples to each client, as JSON. Replaces the socket of an earlier process. */
  serve(path: string): Server {
    rmSync(path, { force: true });
    const server = createServer((client) => {
      client.on("error", () => undefined); // it needs no answer any more
      client.end(JSON.stringify(this.samples));
    });
    // A path that is too long, or a full disk: names work without statistics.
    server.on("error", () => undefined);
    return server.listen(path);
  }
}

/** @throws if the server does not respond before `signal` aborts */
export async function readDnsStatistics(
  path: string,
  signal: AbortSignal,
): Promise<readonly Sample[]> {
  const socket = connect({ path, signal });
  return JSON.parse(await text(socket)) as readonly Sample[];
}
