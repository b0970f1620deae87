/**
 * DNS server over UDP and TCP, on this node's gateway addresses and on sockets in the tasks' network
 * namespaces. Stateless except for the last state passed to it; `NameIndex` decides each answer.
 */
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { createServer, isIPv6, type Server, type Socket } from "node:net";

import * as packets from "dns-packet";

import { Wakeup } from "../../../shared/async/wakeup.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import { NameIndex } from "./core/dns-answers.js";
import type { DnsState } from "./core/dns-state.js";
import { Forwarder, LengthPrefixed, type Transport, withLength } from "./dns-forward.js";
import { encodeResponse, RCODE } from "./dns-response.js";
import { DnsStatistics } from "./dns-statistics.js";
import { HostResolvers } from "./host-resolvers.js";

/**
 * A gateway address may be configured later than this state arrives, or still be bound by the
 * previous process.
 */
const BIND_RETRY_MS = 100;
/**
 * How long a query waits until its client's namespace is programmed. Resolvers retry after a
 * second.
 */
const WAIT_LIMIT_MS = 3_000;
/** Queries waiting or forwarded; further ones are dropped to bound memory. */
const PENDING_QUERIES_MAX = 2_000;
/** This limit keeps one client from using up the queries of the others while its resolver is silent. */
const PENDING_QUERIES_PER_CLIENT_MAX = 500;
/** Resolvers use TCP for single long answers, and close the connection after it. */
const CONNECTIONS_PER_CLIENT_MAX = 32;
/** What a client may leave unread on a connection: sixteen of the longest answers. */
const UNREAD_BYTES_MAX = 1024 * 1024;
const TCP_IDLE_MS = 10_000;
const NO_STATE: DnsState = { listen: [], networks: [], clients: [] };

interface Listener {
  close(): void;
}

export interface DnsServerOptions {
  readonly port: number;
  /** Port of the upstream resolvers. */
  readonly resolverPort: number;
  /** Path of a file in the format of resolv.conf(5). */
  readonly hostResolversPath: string;
  readonly clock: Clock;
}

export class DnsServer {
  readonly statistics = new DnsStatistics();
  readonly #options: DnsServerOptions;
  readonly #hostResolvers: HostResolvers;
  readonly #forwarder: Forwarder;
  readonly #listeners = new Map<string, readonly Listener[]>();
  #index = new NameIndex(NO_STATE);
  readonly #newState = new Wakeup();
  #pendingQueries = 0;
  readonly #queriesByClient = new ClientCounts(PENDING_QUERIES_PER_CLIENT_MAX);
  readonly #connectionsByClient = new ClientCounts(CONNECTIONS_PER_CLIENT_MAX);
  #rotation = 0;

  constructor(options: DnsServerOptions) {
    this.#options = options;
    this.#hostResolvers = new HostResolvers(options.hostResolversPath);
    this.#forwarder = new Forwarder({ port: options.resolverPort, clock: options.clock });
  }

  /** Replaces the state, and re-evaluates the waiting queries. */
  update(state: DnsState): void {
    this.#index = new NameIndex(state);
    const wanted = new Set(state.listen);
    for (const [address, listeners] of this.#listeners) {
      if (wanted.has(address)) continue;
      for (const listener of listeners) listener.close();
      this.#listeners.delete(address);
    }
    for (const address of wanted) {
      if (this.#listeners.has(address)) continue;
      this.#listeners.set(address, [this.#listenUdp(address), this.#listenTcp(address)]);
    }
    this.#newState.wake();
  }

  close(): void {
    this.update(NO_STATE);
  }

  /** Answers queries on a bound socket. @param clientOf the client's address */
  serveUdp(socket: UdpSocket, clientOf: (from: string) => string): void {
    socket.on("message", (message, { address: from, port }) => {
      void this.#answer(message, clientOf(from), "udp").then((answer) => {
        if (answer !== undefined) sendUdp(socket, answer, port, from);
      });
    });
  }

  /** Answers queries on a connection. @param client its address */
  serveTcp(socket: Socket, client: string): void {
    if (!this.#connectionsByClient.add(client)) {
      socket.destroy();
      return;
    }
    socket.once("close", () => this.#connectionsByClient.remove(client));
    const messages = new LengthPrefixed((message) => {
      void this.#answer(message, client, "tcp").then((answer) => {
        if (answer === undefined || socket.destroyed) return;
        socket.write(withLength(answer));
        if (socket.writableLength > UNREAD_BYTES_MAX) socket.destroy();
      });
    });
    socket.setTimeout(TCP_IDLE_MS, () => socket.destroy());
    socket.on("error", () => socket.destroy());
    socket.on("data", (chunk: Buffer) => messages.push(chunk));
  }

  #listenUdp(address: string): Listener {
    return bindWithRetry(this.#options.clock, () => {
      // `SO_REUSEADDR` lets the old and the new process hold the address together, so that an
      // upgrade leaves no gap.
      const socket = createSocket({ type: isIPv6(address) ? "udp6" : "udp4", reuseAddr: true });
      this.serveUdp(socket, (from) => from);
      socket.bind(this.#options.port, address);
      return socket;
    });
  }

  #listenTcp(address: string): Listener {
    return bindWithRetry(this.#options.clock, () => {
      const server = createServer((socket) => this.serveTcp(socket, socket.remoteAddress ?? ""));
      server.listen(this.#options.port, address);
      return server;
    });
  }

  /** Undefined for an invalid message, and above the limit of open queries. */
  async #answer(message: Buffer, from: string, transport: Transport): Promise<Buffer | undefined> {
    const query = decodeQuery(message);
    if (query === undefined || this.#pendingQueries >= PENDING_QUERIES_MAX) return undefined;
    if (!this.#queriesByClient.add(from)) return undefined;
    this.#pendingQueries++;
    try {
      const response = await this.#answerTo(query, message, from, transport);
      this.statistics.countResponse(response);
      return response;
    } finally {
      this.#queriesByClient.remove(from);
      this.#pendingQueries--;
    }
  }

  async #answerTo(
    query: packets.DecodedPacket,
    message: Buffer,
    from: string,
    transport: Transport,
  ): Promise<Buffer> {
    const [question] = query.questions ?? [];
    if (question === undefined)
      return encodeResponse(query, transport, { rcode: RCODE.formatError });
    const { name, type } = question;
    const { clock } = this.#options;
    const deadlineMs = clock.nowMs() + WAIT_LIMIT_MS;
    for (;;) {
      const answer = this.#index.answer(from, { name, type }, this.#rotation++);
      switch (answer.kind) {
        case "addresses":
          return encodeResponse(query, transport, { rcode: RCODE.ok, addresses: answer.addresses });
        case "pointer":
          return encodeResponse(query, transport, {
            rcode: RCODE.ok,
            otherRecords: [{ name, type: "PTR", ttl: 0, data: answer.name }],
          });
        case "nothing":
          return encodeResponse(query, transport, { rcode: RCODE.ok });
        case "unknown":
          return encodeResponse(query, transport, { rcode: RCODE.nameError });
        case "forward": {
          const { resolvers } = answer;
          const own = new Set(this.#listeners.keys());
          const upstream = resolvers === "host" ? this.#hostResolvers.current(own) : resolvers;
          const response = await this.#forwarder.forward(message, upstream, transport);
          return response ?? encodeResponse(query, transport, { rcode: RCODE.serverFailure });
        }
        case "wait":
          if (clock.nowMs() >= deadlineMs) {
            return encodeResponse(query, transport, { rcode: RCODE.serverFailure });
          }
          await this.#newState.waitAtMost(clock, deadlineMs - clock.nowMs());
      }
    }
  }
}

/** Retries until closed, because the address may not be configured yet. */
function bindWithRetry(clock: Clock, bind: () => UdpSocket | Server): Listener {
  let current: UdpSocket | Server | undefined;
  let timer: Timer | undefined;
  const attempt = (): void => {
    const socket = bind();
    current = socket;
    socket.on("error", () => {
      close(socket);
      if (current === socket) timer = clock.after(BIND_RETRY_MS, attempt);
    });
  };
  attempt();
  return {
    close: () => {
      timer?.cancel();
      const last = current;
      current = undefined;
      if (last !== undefined) close(last);
    },
  };
}

function close(socket: UdpSocket | Server): void {
  try {
    socket.close();
  } catch {
    // was never open
  }
}

function sendUdp(socket: UdpSocket, answer: Buffer, port: number, to: string): void {
  try {
    socket.send(answer, port, to);
  } catch {
    // closed meanwhile: the client retries
  }
}

function decodeQuery(message: Buffer): packets.DecodedPacket | undefined {
  try {
    const packet = packets.decode(message);
    return packet.type === "query" ? packet : undefined;
  } catch {
    return undefined; // not a DNS message
  }
}

/** Counts what each client has open, up to a limit. */
class ClientCounts {
  readonly #max: number;
  readonly #counts = new Map<string, number>();

  /** @param max for each client */
  constructor(max: number) {
    this.#max = max;
  }

  /** @returns false, and counts nothing, if the client has reached the limit */
  add(client: string): boolean {
    const count = this.#counts.get(client) ?? 0;
    if (count >= this.#max) return false;
    this.#counts.set(client, count + 1);
    return true;
  }

  remove(client: string): void {
    const count = (this.#counts.get(client) ?? 0) - 1;
    if (count > 0) this.#counts.set(client, count);
    else this.#counts.delete(client);
  }
}
