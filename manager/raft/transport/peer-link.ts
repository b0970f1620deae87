/**
 * The connection to one peer: dials, redials when the connection is lost, and sends messages in two
 * lanes, each a stream of its own on the same connection. Heartbeats, votes and replies are small
 * and must not wait behind megabytes of entries, or a large write could cause an election.
 *
 * Pings detect an unresponsive peer: TCP would take minutes, and after a network partition it
 * retries at growing intervals, where a new connection succeeds at once. For the same reason a
 * timeout grows only if the peer's host accepts connections: then the peer or the link is slow.
 */
import { connect } from "node:net";

import { GrowingTimeout } from "../../../shared/async/growing-timeout.js";
import { pause } from "../../../shared/async/signals.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { parseHostPort } from "../../../shared/rpc/host-port.js";
import { type ClientStream, RpcClient } from "../../../shared/rpc/rpc-client.js";
import { RemoteError } from "../../../shared/rpc/rpc-error.js";
import type { IdentitySource } from "../../../shared/rpc/tls-identity.js";
import type { MemberId } from "../core/member-id.js";
import type { Message } from "../core/message.js";
import { IN_FLIGHT } from "../raft-options.js";
import { Lane } from "./lane.js";
import { type Frame, type FrameReply, type Hello, MESSAGES } from "./raft-rpc.js";
import { redialDelayMs } from "./redial.js";
import { repliesOf } from "./replies.js";

export interface PeerLinkOptions {
  readonly peer: MemberId;
  readonly hello: () => Hello;
  readonly identity: IdentitySource;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Known addresses of the peer, best first; read at every dial and every ping. */
  readonly addresses: () => readonly string[];
  /** The shortest time without heartbeats after which a member starts an election. */
  readonly electionTimeoutMs?: (() => number) | undefined;
  /** Messages sent recently are most likely lost. */
  readonly onUnreachable: (peer: MemberId) => void;
  /** The peer reports that this member was removed. */
  readonly onRemoved: (by: MemberId) => void;
  /** The peer has no address, and there is nothing to send: the link has closed itself. */
  readonly onUnused: () => void;
}

/** Redial interval after the peer reported that this member was removed. */
const REDIAL_REMOVED_MS = 5_000;
/** A handshake takes three round trips, and on a busy host some tenths of a second. */
const DIAL_TIMEOUT = { firstMs: 1_000, limitMs: 8_000 };
const PING_PERIOD_MS = 500;
/**
 * The first timeout lasts for three pings. Beyond the limit, gRPC's own pings end the connection.
 */
const PING_TIMEOUT = { firstMs: 1_500, limitMs: 6_000 };
/**
 * A pause that causes no election should not end the connection, because a new one would wait
 * behind those of all agents. So the timeouts last at least so many election timeouts, up to the
 * limit.
 */
const ELECTION_TIMEOUTS = { dial: 2, ping: 3, limitMs: 10_000 };

/**
 * An append without entries mostly announces a commit, and any later append says the same. One
 * write often leads to the next, and then this wait halves the messages.
 */
const EMPTY_APPEND_DELAY_MS = 1;

/** This lane holds more than the leader has in flight to one member. */
const LOG_LANE = { messages: 2 * IN_FLIGHT.messages, bytes: IN_FLIGHT.bytes + 8 * 1024 * 1024 };
/** This lane holds about ten seconds of heartbeats, or a leader's replies to many reads. */
const URGENT_LANE = { messages: 1_024, bytes: 1024 * 1024 };

export type LinkState = "waiting" | "dialling" | "up";

export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #urgent = new Lane(URGENT_LANE);
  readonly #log = new Lane(LOG_LANE);
  readonly #closing = new AbortController();
  readonly #dialTimeout = new GrowingTimeout(DIAL_TIMEOUT);
  readonly #pingTimeout = new GrowingTimeout(PING_TIMEOUT);
  /** Ends the connection that finds out whether the peer's host is there. */
  #endProbe: (() => void) | undefined;
  #state: LinkState = "waiting";
  /** The dials since the peer last answered. */
  #dials = 0;
  #outage: "none" | "logged" = "none";
  #isUsed = true;
  #lossDue = false;
  #emptyAppend: Message | undefined;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    void this.#run(this.#closing.signal);
  }

  get state(): LinkState {
    return this.#state;
  }

  get queued(): { readonly messages: number; readonly bytes: number } {
    const urgent = this.#urgent.queued;
    const log = this.#log.queued;
    return { messages: urgent.messages + log.messages, bytes: urgent.bytes + log.bytes };
  }

  get #closed(): boolean {
    return this.#closing.signal.aborted;
  }

  send(message: Message): void {
    this.#isUsed = true;
    if (message.kind !== "append") {
      this.#enqueue(message);
    } else if (message.entries.length > 0) {
      this.#emptyAppend = undefined;
      this.#enqueue(message);
    } else {
      if (this.#emptyAppend === undefined)
        this.#options.clock.after(EMPTY_APPEND_DELAY_MS, () => this.#sendEmptyAppend());
      this.#emptyAppend = message;
    }
  }

  #sendEmptyAppend(): void {
    if (this.#emptyAppend !== undefined && !this.#closed) this.#enqueue(this.#emptyAppend);
    this.#emptyAppend = undefined;
  }

  #enqueue(message: Message): void {
    // Appends must stay in order, empty ones too: one that overtook earlier ones would be rejected.
    const lane = message.kind === "append" ? this.#log : this.#urgent;
    if (lane.send(message) === "dropped") this.#lost();
  }

  close(): void {
    this.#closing.abort(new UnavailableError("the transport was closed"));
    this.#endProbe?.();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, addresses, onUnused } = this.#options;
    while (!signal.aborted) {
      let delayMs = redialDelayMs(this.#options.random);
      if (addresses().length === 0 && !this.#isUsed) {
        this.close();
        onUnused();
        return;
      }
      this.#isUsed = false;
      try {
        await this.#runConnection(signal);
      } catch (error) {
        if (this.#closed) return;
        if (this.#ended(error) === "removed") delayMs = REDIAL_REMOVED_MS;
      }
      await pause(clock, delayMs, signal);
    }
  }

  #ended(error: unknown): "removed" | "still a member" {
    const { peer, logger, onRemoved } = this.#options;
    // Logged once per outage, not at every dial.
    if (this.#outage === "none") logger.warn({ error, peer }, "a manager is unreachable");
    this.#outage = "logged";
    if (!(error instanceof RemoteError) || error.code !== "member-removed") return "still a member";
    onRemoved(peer);
    return "removed";
  }

  /** Runs one connection, from the dial to its end. @throws the error that ended it. */
  async #runConnection(closing: AbortSignal): Promise<void> {
    const { identity, clock } = this.#options;
    const address = this.#nextAddress();
    const client = new RpcClient({ address, trust: { kind: "member", identity }, clock });
    const over = new AbortController();
    const signal = AbortSignal.any([closing, over.signal]);
    this.#state = "dialling";
    try {
      const urgent = client.open(MESSAGES, { signal });
      const log = client.open(MESSAGES, { signal });
      const watch = new PeerWatch(urgent);
      const hello = this.#options.hello();
      for (const [lane, stream] of [
        [this.#urgent, urgent],
        [this.#log, log],
      ] as const) {
        stream.send({ kind: "hello", hello });
        lane.attach(stream);
      }
      const onReply = ({ pong }: FrameReply): void => {
        const isFirst = !watch.hasResponded;
        (isFirst ? this.#dialTimeout : this.#pingTimeout).succeeded(watch.pong(pong));
        if (isFirst) this.#isUp(address);
      };
      await Promise.race([
        readReplies(urgent, onReply),
        readReplies(log, () => undefined),
        this.#watch(watch, address, signal),
      ]);
    } finally {
      over.abort(new UnavailableError(`the connection to ${address} was closed`));
      client.close();
      this.#state = "waiting";
      this.#urgent.detach();
      this.#log.detach();
      this.#lost();
    }
  }

  async #watch(watch: PeerWatch, address: string, signal: AbortSignal): Promise<never> {
    const { clock } = this.#options;
    for (;;) {
      await clock.sleep(PING_PERIOD_MS, signal);
      const timeout = watch.hasResponded ? this.#pingTimeout : this.#dialTimeout;
      if (watch.tick() >= Math.max(timeout.ms, this.#shortestTimeoutMs(watch))) {
        this.#growIfReachable(timeout, address);
        const problem = watch.hasResponded ? "stopped responding" : "does not respond";
        throw new UnavailableError(`${address} ${problem}`);
      }
      if (!this.#options.addresses().includes(address)) {
        throw new UnavailableError(`the address ${address} is out of date`);
      }
    }
  }

  #shortestTimeoutMs({ hasResponded }: PeerWatch): number {
    const { dial, limitMs, ping } = ELECTION_TIMEOUTS;
    const electionMs = this.#options.electionTimeoutMs?.() ?? 0;
    return Math.min(limitMs, electionMs * (hasResponded ? ping : dial));
  }

  #growIfReachable(timeout: GrowingTimeout, address: string): void {
    if (this.#endProbe !== undefined) return;
    const socket = connect(parseHostPort(address));
    const end = (): void => {
      timer.cancel();
      socket.destroy();
      this.#endProbe = undefined;
    };
    const timer = this.#options.clock.after(DIAL_TIMEOUT.limitMs, end);
    this.#endProbe = end;
    socket.once("error", end).once("connect", () => {
      timeout.grow();
      end();
    });
  }

  #isUp(address: string): void {
    this.#state = "up";
    this.#dials = 0;
    this.#endProbe?.();
    if (this.#outage === "none") return;
    this.#outage = "none";
    const { logger, peer } = this.#options;
    logger.info({ peer, address }, "a manager is reachable again");
  }

  /** Rotates through the known addresses. @throws UnavailableError */
  #nextAddress(): string {
    const addresses = this.#options.addresses();
    const address = addresses[this.#dials++ % addresses.length];
    if (address === undefined) throw new UnavailableError("its address is not known");
    return address;
  }

  /** Deferred, because the caller is still sending. */
  #lost(): void {
    if (this.#lossDue) return;
    this.#lossDue = true;
    queueMicrotask(() => {
      this.#lossDue = false;
      if (!this.#closed) this.#options.onUnreachable(this.#options.peer);
    });
  }
}

/**
 * Tracks whether the peer answers the hello and pings. Time is counted in ping periods: a process
 * that was stalled must first read the replies that have arrived.
 */
class PeerWatch {
  readonly #stream: ClientStream<Frame, FrameReply>;
  #hasResponded = false;
  /** The periods since the hello. A ping carries this number, and its answer repeats it. */
  #periods = 0;
  /** When the oldest ping since the last reply, or the hello, was sent. */
  #waitingSince = 0;

  constructor(stream: ClientStream<Frame, FrameReply>) {
    this.#stream = stream;
  }

  get hasResponded(): boolean {
    return this.#hasResponded;
  }

  /** Starts the next period. @returns how long a reply has been awaited (ms). */
  tick(): number {
    this.#periods++;
    if (this.#hasResponded) this.#stream.send({ kind: "ping", ping: this.#periods });
    return (this.#periods - this.#waitingSince) * PING_PERIOD_MS;
  }

  /** @returns how long the reply took at most (ms). */
  pong(ping: number): number {
    this.#hasResponded = true;
    this.#waitingSince = this.#periods + 1;
    return (this.#waitingSince - ping) * PING_PERIOD_MS;
  }
}

/** Ends with the error that ended the stream. */
async function readReplies(
  stream: ClientStream<Frame, FrameReply>,
  onReply: (reply: FrameReply) => void,
): Promise<void> {
  for await (const reply of repliesOf(stream)) onReply(reply);
}
