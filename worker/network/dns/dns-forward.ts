/**
 * Forwards queries for external names unchanged to upstream resolvers. The next resolver is queried
 * as soon as one fails, or after a short delay, so that an unresponsive one does not make the
 * client's query time out.
 */
import { createSocket } from "node:dgram";
import { connect, isIPv6 } from "node:net";

import type { Clock, Timer } from "../../../shared/ports/clock.js";
import { chooseResponse, type Outcome, outcomeOf } from "./core/choose-response.js";

/** Delay before the next resolver is queried as well. */
const NEXT_RESOLVER_MS = 250;
/** How long the response of a resolver waits for those before it. */
const EARLIER_RESOLVERS_MS = 700;
/** This is below the three seconds after which some clients time out (`timeout` in their resolv.conf). */
const RESPONSE_TIMEOUT_MS = 2_800;
/** A resolver that did not respond is queried last for this long. */
const UNRESPONSIVE_MS = 30_000;
/** `MAXNS` of resolv.h. */
const RESOLVERS_MAX = 3;

export type Transport = "udp" | "tcp";

export interface ForwarderOptions {
  /** UDP and TCP port of the upstream resolvers. */
  readonly port: number;
  readonly clock: Clock;
}

export class Forwarder {
  readonly #options: ForwarderOptions;
  /** When each unresponsive resolver last failed to respond. */
  readonly #failedAtMs = new Map<string, number>();

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  /** @returns the response's bytes, or undefined if no resolver responded */
  forward(
    query: Buffer,
    resolvers: readonly string[],
    transport: Transport,
  ): Promise<Buffer | undefined> {
    const { clock } = this.#options;
    const order = this.#responsiveFirst(resolvers.slice(0, RESOLVERS_MAX));
    const outcomes = order.map((): Outcome => "pending");
    const responses: (Buffer | undefined)[] = [];
    return new Promise((resolve) => {
      let sentCount = 0;
      let pending: "await" | "skip" = "await";
      const timers: Timer[] = [];
      const settle = (): void => {
        const chosen = chooseResponse(outcomes, pending);
        if (chosen === "wait") return;
        for (const timer of timers) timer.cancel();
        sentCount = order.length;
        resolve(
          chosen === "none"
            ? responses.find((response) => response !== undefined)
            : responses[chosen],
        );
      };
      const queryNext = (): void => {
        const at = sentCount++;
        const resolver = order[at];
        if (resolver === undefined) return;
        timers.push(clock.after(NEXT_RESOLVER_MS, queryNext));
        void this.#send(query, resolver, transport).then((response) => {
          responses[at] = response;
          outcomes[at] = response === undefined ? "failed" : outcomeOf(response);
          settle();
          if (outcomes[at] === "failed" && sentCount === at + 1) queryNext();
        });
      };
      timers.push(
        clock.after(EARLIER_RESOLVERS_MS, () => {
          pending = "skip";
          settle();
        }),
      );
      queryNext();
      settle(); // there may be no resolvers
    });
  }

  #responsiveFirst(resolvers: readonly string[]): readonly string[] {
    const sinceMs = this.#options.clock.nowMs() - UNRESPONSIVE_MS;
    const hasFailed = (resolver: string): boolean =>
      (this.#failedAtMs.get(resolver) ?? 0) > sinceMs;
    return [
      ...resolvers.filter((resolver) => !hasFailed(resolver)),
      ...resolvers.filter(hasFailed),
    ];
  }

  /** Undefined if there is no response within the limit. */
  async #send(query: Buffer, resolver: string, transport: Transport): Promise<Buffer | undefined> {
    const send = transport === "udp" ? overUdp : overTcp;
    const response = await send(query, resolver, this.#options);
    if (response === undefined) this.#failedAtMs.set(resolver, this.#options.clock.nowMs());
    else this.#failedAtMs.delete(resolver);
    return response;
  }
}

function overUdp(
  query: Buffer,
  resolver: string,
  { clock, port }: ForwarderOptions,
): Promise<Buffer | undefined> {
  const socket = createSocket(isIPv6(resolver) ? "udp6" : "udp4");
  return new Promise((resolve) => {
    const finish = (answer: Buffer | undefined): void => {
      timer.cancel();
      socket.close();
      resolve(answer);
    };
    const timer = clock.after(RESPONSE_TIMEOUT_MS, () => finish(undefined));
    socket.on("error", () => finish(undefined)); // ICMP port unreachable
    socket.on("message", (answer) => {
      if (isAnswerTo(query, answer)) finish(answer);
    });
    // The callback of `connect` would also be called after an error, such as a missing route.
    socket.on("connect", () => socket.send(query));
    socket.connect(port, resolver);
  });
}

function overTcp(
  query: Buffer,
  resolver: string,
  { clock, port }: ForwarderOptions,
): Promise<Buffer | undefined> {
  const socket = connect(port, resolver);
  return new Promise((resolve) => {
    const finish = (answer: Buffer | undefined): void => {
      timer.cancel();
      socket.destroy();
      resolve(answer);
    };
    const timer = clock.after(RESPONSE_TIMEOUT_MS, () => finish(undefined));
    const messages = new LengthPrefixed((answer) => {
      if (isAnswerTo(query, answer)) finish(answer);
    });
    socket.on("error", () => finish(undefined));
    socket.on("end", () => finish(undefined));
    socket.on("data", (chunk: Buffer) => messages.push(chunk));
    socket.write(withLength(query));
  });
}

const HEADER_BYTES = 12;
const FLAGS_AT = 2;
const QR_FLAG = 0x8000;

/** Whether a message is a response, and has the id of the query (RFC 1035 §4.1.1). */
function isAnswerTo(query: Buffer, answer: Buffer): boolean {
  const isAnswer = answer.length >= HEADER_BYTES && (answer.readUInt16BE(FLAGS_AT) & QR_FLAG) !== 0;
  return isAnswer && answer.readUInt16BE(0) === query.readUInt16BE(0);
}

/** Messages over TCP have a two-byte length prefix (RFC 1035 §4.2.2). */
export function withLength(message: Buffer): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(message.length);
  return Buffer.concat([length, message]);
}

const PREFIX_BYTES = 2;
const NOTHING = Buffer.alloc(0);

/**
 * Reassembles length-prefixed messages from a TCP stream; buffers at most 64 kB, which are copied once
 * however small the parts are.
 */
export class LengthPrefixed {
  readonly #onMessage: (message: Buffer) => void;
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** The length of the next message with its prefix, as far as it is known. */
  #neededBytes = PREFIX_BYTES;

  constructor(onMessage: (message: Buffer) => void) {
    this.#onMessage = onMessage;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    while (this.#bytes >= this.#neededBytes) {
      const [first = NOTHING, ...others] = this.#chunks;
      const data = others.length === 0 ? first : Buffer.concat(this.#chunks);
      const end = PREFIX_BYTES + data.readUInt16BE(0);
      this.#neededBytes = end;
      this.#chunks = [data];
      if (data.length < end) return;
      this.#neededBytes = PREFIX_BYTES;
      this.#chunks = [data.subarray(end)];
      this.#bytes = data.length - end;
      this.#onMessage(data.subarray(PREFIX_BYTES, end));
    }
  }
}
