/**
 * Answers the managers' orders for volumes of this host. Each stream serves one order and moves as
 * fast as its slower side, so a stalled user costs no memory.
 */
import { setMaxListeners } from "node:events";
import type { Duplex } from "node:stream";

import { retry } from "../../shared/async/retry.js";
import { abortable, onAbort, whenAborted } from "../../shared/async/signals.js";
import { EngineResponseError } from "../../shared/engine/engine-client.js";
import { isBug } from "../../shared/errors/bugs.js";
import {
  ClusterError,
  type ErrorCode,
  FailedPreconditionError,
  InvalidArgumentError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { PoolOrder, ReplicationOrder } from "../../shared/model/standby/standby-orders.js";
import type { CopyProgress } from "../../shared/model/volumes/volume-orders.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { openBulkConnection } from "../../shared/rpc/bulk-connection.js";
import type { ClientTrust } from "../../shared/rpc/credentials.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import type { RpcStream } from "../../shared/rpc/rpc-stream.js";
import type { StreamTarget } from "../../shared/rpc/stream-target.js";
import {
  type DiskOrder,
  TRANSFER_VOLUME,
  type VolumeFailure,
  type VolumeOrder,
  type VolumeReply,
} from "../../shared/rpc/volumes-rpc.js";
import type { HostRounds } from "./standby/host-rounds.js";
import type { VolumeContent } from "./volume-content.js";
import type { OrderSource, VolumeCopies } from "./volume-copies.js";
import type { VolumeHolds } from "./volume-holds.js";

/** The pauses between attempts to remove leftovers while the engine is away. */
const ENGINE_RETRY = { firstMs: 1_000, limitMs: 30_000 };
/** rsync reports after each file. */
const PROGRESS_PERIOD_MS = 250;
/** A connection is idle while rsync compares contents, and firewalls forget idle connections. */
const KEEPALIVE_MS = 30_000;

/** The stream of one order. */
interface Exchange {
  readonly address: string;
  readonly stream: RpcStream<VolumeOrder, VolumeReply>;
  /** The messages after the order. */
  readonly orders: AsyncIterator<VolumeOrder>;
}

export interface VolumeServerOptions {
  readonly content: Pick<
    VolumeContent,
    "copy" | "findPath" | "import" | "read" | "remove" | "removeLeftovers" | "write"
  >;
  readonly copies: Pick<VolumeCopies, "carryOut" | "finishRenames">;
  readonly holds: VolumeHolds;
  /** Absent if the host replicates no volumes. */
  readonly rounds?: Pick<HostRounds, "carryOut">;
  readonly trust: Extract<ClientTrust, { kind: "member" }>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class VolumeServer {
  readonly #options: VolumeServerOptions;
  readonly #closing = new AbortController();
  #cleaned: Promise<void> = Promise.resolve();

  constructor(options: VolumeServerOptions) {
    this.#options = options;
    // Streams have listeners; Node.js warns of a leak above ten.
    setMaxListeners(0, this.#closing.signal);
  }

  /** Opens a stream for one order of this manager. */
  connect({ address, streamId }: StreamTarget): void {
    const { clock, logger, trust } = this.#options;
    if (this.#closing.signal.aborted) return;
    const client = new RpcClient({ address, trust, clock });
    this.#serve(client, { address, streamId })
      .catch((error: unknown) => {
        if (error instanceof ClusterError)
          logger.debug({ manager: address, reason: error.message }, "volume stream ended");
        else if (!this.#closing.signal.aborted)
          logger.error({ manager: address, error }, "volume stream failed");
      })
      .finally(() => client.close());
  }

  /** Resolves when `signal` aborts, which ends all transfers. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, content, copies, logger, random } = this.#options;
    const options = {
      ...ENGINE_RETRY,
      clock,
      random,
      onFailure: (error: unknown): void => {
        if (isBug(error)) throw error;
        if (!(error instanceof ClusterError))
          logger.warn({ error }, "the clean-up of volumes failed, retrying");
      },
    };
    const clean = async (): Promise<void> => {
      await content.removeLeftovers(signal);
      await copies.finishRenames(signal);
    };
    this.#cleaned = retry(clean, options, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    const ended = whenAborted(signal);
    await Promise.race([ended, this.#cleaned.then(() => ended)]);
    this.#closing.abort(signal.reason);
  }

  async #serve(client: RpcClient, { address, streamId }: StreamTarget): Promise<void> {
    const stream = client.open(TRANSFER_VOLUME, { signal: this.#closing.signal });
    setMaxListeners(0, stream.ended);
    stream.send({ kind: "hello", streamId });
    const orders = stream.messages[Symbol.asyncIterator]();
    const first = await orders.next();
    if (first.done === true) return;
    // The clean-up at the start would take this order's container for a leftover.
    if (first.value.kind !== "moments") await this.#cleaned;
    const failure = await this.#execute(first.value, { address, orders, stream });
    stream.send({ kind: "done", ...(failure && { failure }) });
    // The manager ends the stream once it has the answer.
    while ((await orders.next()).done !== true);
  }

  async #execute(order: VolumeOrder, exchange: Exchange): Promise<VolumeFailure | undefined> {
    const { content, holds, logger } = this.#options;
    const { orders, stream } = exchange;
    try {
      switch (order.kind) {
        case "read": {
          const use = order.unused ? "unused" : "any";
          for await (const bytes of content.read(order.name, use, stream.ended)) {
            stream.send({ kind: "content", bytes });
            await stream.drained();
            stream.ended.throwIfAborted();
          }
          return undefined;
        }
        case "write":
          await content.write(order, contentOf(orders), stream.ended);
          return undefined;
        case "copy-of":
          await content.copy(order, stream.ended);
          return undefined;
        case "remove":
          await content.remove(order.name, stream.ended);
          return undefined;
        case "find-path":
          await content.findPath(order.path, stream.ended);
          return undefined;
        case "import":
          await content.import(order, order.path, stream.ended);
          return undefined;
        case "hold":
          holds.hold(order);
          return undefined;
        case "create":
        case "copy":
        case "send":
        case "receive":
        case "rename":
        case "discard":
        case "clone":
        case "snapshot":
          await this.#carryOut(order, exchange);
          return undefined;
        case "drop-snapshots":
        case "moments":
        case "round":
        case "take-over":
          await this.#replicate(order, exchange);
          return undefined;
        case "content":
        case "end":
          throw new InvalidArgumentError(`unexpected order for a volume: ${order.kind}`);
      }
    } catch (error) {
      if (error instanceof ClusterError) return { code: codeOf(error), message: error.message };
      if (!stream.ended.aborted) logger.error({ error }, "an order for a volume failed");
      return { code: "unavailable", message: (error as Error).message };
    }
  }

  async #carryOut(order: DiskOrder | PoolOrder, exchange: Exchange): Promise<void> {
    const { clock, copies } = this.#options;
    const { stream } = exchange;
    let latest: CopyProgress | undefined;
    let dueMs = clock.nowMs();
    const source: OrderSource = {
      connect: (id, signal) => abortable(this.#connect(id, exchange), signal),
      offer: (labels) => stream.send({ kind: "offer", labels }),
      onProgress: (progress) => {
        latest = progress;
        if (clock.nowMs() < dueMs || stream.backlog > 0) return;
        dueMs = clock.nowMs() + PROGRESS_PERIOD_MS;
        stream.send({ kind: "progress", progress });
      },
    };
    await copies.carryOut(order, source, stream.ended).catch((cause: unknown) => {
      // The engine may have carried it out.
      throw cause instanceof EngineUnavailableError
        ? new UnavailableError(cause.message, { cause })
        : cause;
    });
    if (latest !== undefined) stream.send({ kind: "progress", progress: latest });
  }

  async #replicate(order: ReplicationOrder, { stream }: Exchange): Promise<void> {
    const { rounds } = this.#options;
    if (rounds === undefined) throw new FailedPreconditionError("this host replicates no volumes");
    const onProgress = (progress: CopyProgress): void => {
      if (stream.backlog === 0) stream.send({ kind: "progress", progress });
    };
    const answer = await rounds.carryOut(order, onProgress, stream.ended);
    if (answer !== undefined) stream.send({ kind: "moments", ...answer });
  }

  #connect(streamId: string, { address, stream }: Exchange): Promise<Duplex> {
    const { current: identity } = this.#options.trust.identity;
    return new Promise((resolve, reject) => {
      const socket = openBulkConnection({ address, streamId }, identity, resolve);
      socket.setKeepAlive(true, KEEPALIVE_MS);
      socket.once("close", () =>
        reject(new UnavailableError(`failed to connect to manager ${address} for a copy`)),
      );
      onAbort(stream.ended, () => socket.destroy());
    });
  }
}

/** The engine itself checks the names of volumes. */
function codeOf(error: ClusterError): ErrorCode {
  const isRefusal = error instanceof EngineResponseError && error.httpStatus === 400;
  return isRefusal ? "invalid-argument" : error.code;
}

/** @throws UnavailableError the stream has ended before the content */
async function* contentOf(orders: AsyncIterator<VolumeOrder>): AsyncIterable<Uint8Array> {
  for (;;) {
    const next = await orders.next();
    if (next.done === true) throw new UnavailableError("the content of the volume is incomplete");
    if (next.value.kind === "end") return;
    if (next.value.kind !== "content")
      throw new InvalidArgumentError(`unexpected order for a volume: ${next.value.kind}`);
    yield next.value.bytes;
  }
}
