/**
 * A bounded queue of outgoing messages of one priority, in front of a stream to one peer. Only a
 * few frames are passed to gRPC at a time. If the peer does not keep up, the queue fills and is
 * dropped: Raft sends the messages again.
 */
import type { ClientStream } from "../../../shared/rpc/rpc-client.js";
import { BACKLOG_SMALL } from "../../../shared/rpc/rpc-stream.js";
import { type Message, totalBytes } from "../core/message.js";
import type { Frame, FrameReply } from "./raft-rpc.js";

export type LaneStream = Pick<
  ClientStream<Frame, FrameReply>,
  "send" | "backlog" | "drained" | "ended"
>;

export interface LaneLimits {
  readonly messages: number;
  /** A single message may exceed this limit. */
  readonly bytes: number;
}

/** Frames end at this size, so that later messages do not wait for a large one. */
const FRAME_BYTES = 256 * 1024;
/** Approximate size of a message without its entries. */
const MESSAGE_BYTES = 64;

interface Queued {
  readonly message: Message;
  readonly bytes: number;
}

export class Lane {
  readonly #limits: LaneLimits;
  #queue: Queued[] = [];
  #queuedBytes = 0;
  #stream: LaneStream | undefined;
  #flushDue = false;

  constructor(limits: LaneLimits) {
    this.#limits = limits;
  }

  get queued(): { readonly messages: number; readonly bytes: number } {
    return { messages: this.#queue.length, bytes: this.#queuedBytes };
  }

  attach(stream: LaneStream): void {
    this.#stream = stream;
    this.#flushSoon();
  }

  /** @returns whether queued messages were lost. */
  detach(): boolean {
    this.#stream = undefined;
    return this.#drop();
  }

  /** @returns `dropped`: this message and all queued ones are lost. */
  send(message: Message): "taken" | "dropped" {
    if (this.#stream === undefined) return "dropped";
    const bytes = bytesOf(message);
    const { messages: most, bytes: mostBytes } = this.#limits;
    const full = this.#queue.length >= most || this.#queuedBytes + bytes > mostBytes;
    if (full && this.#queue.length > 0) {
      this.#drop();
      return "dropped";
    }
    this.#queue.push({ message, bytes });
    this.#queuedBytes += bytes;
    this.#flushSoon();
    return "taken";
  }

  /** Messages sent within one turn share frames. */
  #flushSoon(): void {
    if (this.#flushDue) return;
    this.#flushDue = true;
    queueMicrotask(() => {
      this.#flushDue = false;
      this.#flush();
    });
  }

  #flush(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    // The backlog of an ended stream never drains; `detach` follows when its reader notices the
    // end.
    while (this.#queue.length > 0 && !stream.ended.aborted) {
      if (stream.backlog > BACKLOG_SMALL) {
        this.#flushDue = true;
        void stream.drained().then(() => {
          this.#flushDue = false;
          this.#flush();
        });
        return;
      }
      stream.send({ kind: "messages", messages: this.#takeFrame() });
    }
  }

  #takeFrame(): Message[] {
    let bytes = 0;
    const firstBeyond = this.#queue.findIndex((next) => (bytes += next.bytes) > FRAME_BYTES);
    const count = firstBeyond === -1 ? this.#queue.length : Math.max(1, firstBeyond);
    const taken = this.#queue.splice(0, count);
    for (const next of taken) this.#queuedBytes -= next.bytes;
    return taken.map(({ message }) => message);
  }

  #drop(): boolean {
    const any = this.#queue.length > 0;
    this.#queue = [];
    this.#queuedBytes = 0;
    return any;
  }
}

function bytesOf(message: Message): number {
  return MESSAGE_BYTES + (message.kind === "append" ? totalBytes(message.entries) : 0);
}
