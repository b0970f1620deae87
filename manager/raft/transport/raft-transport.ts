/**
 * Carries Raft messages between managers over gRPC with mutual TLS: one link to each peer
 * (`peer-link.ts`), and a receiver of incoming streams (`message-receiver.ts`). Nothing here waits
 * for a peer, and every queue is bounded: undeliverable messages are dropped and reported.
 */
import { onAbort } from "../../../shared/async/signals.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { CertifiedNode, IdentitySource } from "../../../shared/rpc/tls-identity.js";
import type { MemberId } from "../core/member-id.js";
import type { Message, SnapshotMessage } from "../core/message.js";
import type { PeerListener, Peers } from "../peers.js";
import { receiveMessages } from "./message-receiver.js";
import { OutgoingSnapshot } from "./outgoing-snapshot.js";
import { type LinkState, PeerLink, type PeerLinkOptions } from "./peer-link.js";
import { type Hello, MESSAGES } from "./raft-rpc.js";
import { SnapshotReceiver } from "./snapshot-receiver.js";
import { SNAPSHOT } from "./snapshot-rpc.js";

export interface RaftTransportOptions extends Pick<PeerLinkOptions, "electionTimeoutMs"> {
  readonly id: MemberId;
  readonly identity: IdentitySource;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** `host:port` of a member according to the replicated state; read at every dial. */
  readonly addressOf: (member: MemberId) => string | undefined;
  /** `host:port` of this member; undefined while it is not known. */
  readonly ownAddress: () => string | undefined;
  /** Whether the holder of this certificate is that member. */
  readonly mayActFor: (node: CertifiedNode, member: MemberId) => boolean | Promise<boolean>;
  /** Whether it was a member and has been removed. */
  readonly isRemoved: (member: MemberId) => boolean;
  /** A member reports that this one was removed. May be called again. */
  readonly onRemoved: (by: MemberId) => void;
}

export class RaftTransport implements Peers {
  readonly #options: RaftTransportOptions;
  readonly #links = new Map<MemberId, PeerLink>();
  /** Addresses that members gave when they called: after a move they are newer than the log's. */
  readonly #reportedAddresses = new Map<MemberId, string>();
  #listener: PeerListener | undefined;
  readonly #closing = new AbortController();
  readonly #sending = new Map<MemberId, AbortController>();
  /** Prefix of transfer ids, unique across members and restarts. */
  readonly #incarnation: string;
  #transfers = 0;

  constructor(options: RaftTransportOptions) {
    this.#options = options;
    this.#incarnation = `${options.id}.${options.random.below(2 ** 32)}`;
  }

  /** Sets the receiver of incoming messages. Until then callers get an error and retry. */
  setListener(listener: PeerListener): void {
    this.#listener = listener;
  }

  serveOn(server: Pick<RpcServer, "stream">): void {
    const { id, clock, mayActFor, isRemoved } = this.#options;
    const receiving = {
      id,
      clock,
      mayActFor,
      isRemoved,
      listener: () => this.#listener,
      onHello: (hello: Hello) => {
        this.#onHello(hello);
      },
    };
    server.stream(MESSAGES, (stream, caller) => receiveMessages(stream, caller, receiving));
    const snapshots = new SnapshotReceiver(receiving);
    server.stream(SNAPSHOT, (stream, caller) => snapshots.receive(stream, caller));
    onAbort(this.#closing.signal, () => {
      snapshots.close();
    });
  }

  /** Connects to these members in advance, so that the first message need not wait. */
  connect(members: readonly MemberId[]): void {
    for (const member of members) if (member !== this.#options.id) this.#linkTo(member);
  }

  linkState(member: MemberId): LinkState | undefined {
    return this.#links.get(member)?.state;
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) this.#linkTo(message.to)?.send(message);
  }

  /** Sends one snapshot at a time to a member: a new one replaces the previous one. */
  async sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { identity, clock, random } = this.#options;
    const { to } = message;
    this.#closing.signal.throwIfAborted();
    this.#sending.get(to)?.abort(new UnavailableError("replaced by a newer snapshot"));
    const sending = new AbortController();
    this.#sending.set(to, sending);
    const outgoing = new OutgoingSnapshot({
      message,
      chunks,
      transfer: `${this.#incarnation}.${this.#transfers++}`,
      hello: () => this.#helloTo(to),
      addresses: () => this.#addressesOf(to),
      identity,
      clock,
      random,
    });
    try {
      await outgoing.send(AbortSignal.any([this.#closing.signal, sending.signal]));
    } finally {
      if (this.#sending.get(to) === sending) this.#sending.delete(to);
    }
  }

  close(): void {
    this.#listener = undefined;
    this.#closing.abort(new UnavailableError("the transport was closed"));
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }

  #linkTo(member: MemberId): PeerLink | undefined {
    if (this.#closing.signal.aborted) return undefined;
    const known = this.#links.get(member);
    if (known !== undefined) return known;
    const { identity, clock, electionTimeoutMs, random, logger, onRemoved } = this.#options;
    const link = new PeerLink({
      peer: member,
      hello: () => this.#helloTo(member),
      identity,
      clock,
      random: random.fork(`link to ${member}`),
      logger,
      addresses: () => this.#addressesOf(member),
      electionTimeoutMs,
      onUnreachable: (peer) => this.#listener?.unreachable(peer),
      onRemoved,
      onUnused: () => this.#links.delete(member),
    });
    this.#links.set(member, link);
    return link;
  }

  #helloTo(member: MemberId): Hello {
    const { id, ownAddress } = this.#options;
    return { from: id, to: member, address: ownAddress() ?? "" };
  }

  #addressesOf(member: MemberId): readonly string[] {
    const { addressOf, isRemoved } = this.#options;
    if (isRemoved(member)) return [];
    const known = [this.#reportedAddresses.get(member), addressOf(member)];
    return [...new Set(known.filter((address) => address !== undefined))];
  }

  #onHello({ from, address }: Hello): void {
    if (address !== "") this.#reportedAddresses.set(from, address);
    this.#linkTo(from);
  }
}
