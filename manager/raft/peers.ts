/**
 * The port through which a member reaches the others, implemented by its transport. Messages may be
 * lost, duplicated or delayed, but must not be altered.
 */
import type { MemberId } from "./core/member-id.js";
import type { Message, SnapshotMessage } from "./core/message.js";

export interface Peers {
  /** This never blocks: undeliverable messages are dropped, and reported with `unreachable`. */
  send(messages: readonly Message[]): void;
  /**
   * Sends a snapshot with its data. The receiver delivers `message` once the data is complete.
   * @throws if the transfer fails.
   */
  sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** The receiver of the messages that a transport delivers. */
export interface PeerListener {
  received(message: Message): void;
  /** Resolves once the data is durable and `message` is delivered. */
  receivedSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  unreachable(id: MemberId): void;
}
