/** Receives snapshots from other managers, one at a time, each in one or more calls. */
import { abortable } from "../../../shared/async/signals.js";
import {
  PermissionDeniedError,
  TryAgainError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { Caller } from "../../../shared/rpc/caller.js";
import type { RpcStream } from "../../../shared/rpc/rpc-stream.js";
import { IncomingSnapshot } from "./incoming-snapshot.js";
import { CallerAuthorization, type MessageReceiverOptions } from "./message-receiver.js";
import type { SnapshotBegin, SnapshotPart, SnapshotReply } from "./snapshot-rpc.js";

type Stream = RpcStream<SnapshotPart, SnapshotReply>;

export class SnapshotReceiver {
  readonly #options: MessageReceiverOptions;
  #incoming: IncomingSnapshot | undefined;

  constructor(options: MessageReceiverOptions) {
    this.#options = options;
  }

  async receive(stream: Stream, caller: Caller): Promise<void> {
    const parts = stream.messages[Symbol.asyncIterator]();
    const first = await parts.next();
    if (first.done === true) return;
    if (first.value.kind !== "begin")
      throw new PermissionDeniedError("the first message must be a begin");
    const admission = await CallerAuthorization.of(this.#options, first.value.hello, caller);
    this.#options.onHello(first.value.hello);
    const incoming = await this.#incomingFor(first.value);
    const call = incoming.attach();
    try {
      stream.send({ kind: "have", pieces: incoming.receivedPieces });
      for (;;) {
        const next = await abortable(parts.next(), call.signal);
        call.signal.throwIfAborted();
        if (next.done === true) return;
        admission.check();
        const part = next.value;
        if (part.kind === "begin") throw new PermissionDeniedError("a call carries one snapshot");
        if (part.kind === "end") {
          incoming.end(part);
          await incoming.taken;
          stream.send({ kind: "done" });
          return;
        }
        await incoming.take(part.piece);
        stream.send({ kind: "have", pieces: incoming.receivedPieces });
      }
    } finally {
      incoming.detach(call);
    }
  }

  close(): void {
    this.#incoming?.fail(new UnavailableError("this manager is stopping"));
  }

  async #incomingFor(begin: SnapshotBegin): Promise<IncomingSnapshot> {
    for (;;) {
      const present = this.#incoming;
      if (present?.isSame(begin) === true) return present;
      if (present === undefined || present.settled) break;
      if (!present.isReplacedBy(begin))
        throw new TryAgainError("another snapshot transfer is in progress");
      present.fail(new TryAgainError("replaced by another snapshot"));
      await present.taken.catch(() => undefined);
    }
    const listener = this.#options.listener();
    if (listener === undefined)
      throw new UnavailableError("this manager does not take part in raft");
    this.#incoming = new IncomingSnapshot(begin, listener, this.#options.clock);
    return this.#incoming;
  }
}
