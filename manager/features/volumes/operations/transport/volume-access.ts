/** Reads, writes, copies and removes volumes on any node, through the node's agent. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { NodeOrder } from "../../../../../shared/model/node-order.js";
import type {
  PathOrder,
  VolumeOrder,
  VolumeRequest,
} from "../../../../../shared/rpc/volumes-rpc.js";
import type { AgentStreamsOptions } from "../../../../dispatcher/node-access/agent-streams.js";
import { MessageStreams } from "../../../../dispatcher/node-access/message-streams.js";
import type { NodeVolumes, OrderContext } from "./node-volumes.js";
import { relayCopy, type RelayOptions } from "./relay-copy.js";
import {
  awaitDone,
  nextReply,
  VOLUME_STREAMS,
  type VolumeStream,
  type VolumeStreams,
} from "./volume-streams.js";

export interface VolumeTransport {
  readonly access: VolumeAccess;
  /** The manager must serve them, so that agents can connect. */
  readonly streams: VolumeStreams;
}

export function createVolumeTransport(
  options: AgentStreamsOptions,
  bulk: RelayOptions["bulk"],
): VolumeTransport {
  const { clock, random } = options;
  const streams = new MessageStreams(VOLUME_STREAMS, {
    ...options,
    random: random.fork("volumes"),
  });
  const access = new VolumeAccess({ streams, bulk, clock, random: random.fork("copies") });
  return { access, streams };
}

export class VolumeAccess implements NodeVolumes {
  readonly #options: RelayOptions;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  carryOut(nodeId: NodeId, order: NodeOrder | PathOrder, context: OrderContext): Promise<void> {
    return order.kind === "copy" && order.from.nodeId !== nodeId
      ? relayCopy(this.#options, nodeId, order, context)
      : this.#order(nodeId, order, context);
  }

  /**
   * The content as a tar archive. Resolves with its first bytes; the rest is read as fast as it is
   * consumed.
   * @throws the agent's error, also while the content is read; UnavailableError
   */
  async read(
    nodeId: NodeId,
    request: Extract<VolumeRequest, { kind: "read" }>,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    const stream = await this.#options.streams.open(nodeId, signal);
    try {
      stream.send(request);
      const first = await receive(stream, nodeId, signal);
      return contentOf(stream, first, { nodeId, signal });
    } catch (error) {
      stream.close();
      throw error;
    }
  }

  /** Creates a volume. If `content` fails, nothing is left of it. @throws as `read` */
  async write(
    nodeId: NodeId,
    request: Extract<VolumeRequest, { kind: "write" }>,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const stream = await this.#options.streams.open(nodeId, signal);
    try {
      stream.send(request);
      const answer = receive(stream, nodeId, signal);
      await Promise.race([answer, sendContent(stream, content)]);
      await answer;
    } finally {
      stream.close();
    }
  }

  /** @throws as `read` */
  remove(nodeId: NodeId, name: string, signal: AbortSignal): Promise<void> {
    return this.#order(nodeId, { kind: "remove", name }, { signal });
  }

  async #order(nodeId: NodeId, order: VolumeOrder, context: OrderContext): Promise<void> {
    const stream = await this.#options.streams.open(nodeId, context.signal);
    try {
      stream.send(order);
      await awaitDone(stream, nodeId, context);
    } finally {
      stream.close();
    }
  }
}

/**
 * After a refusal the rest is read and dropped: a client that cannot send it would not get to read
 * the answer.
 */
async function sendContent(
  stream: VolumeStream,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  for await (const bytes of content) {
    stream.send({ kind: "content", bytes });
    await stream.drained();
  }
  stream.send({ kind: "end" });
}

async function* contentOf(
  stream: VolumeStream,
  first: Uint8Array | undefined,
  { nodeId, signal }: { readonly nodeId: NodeId; readonly signal: AbortSignal },
): AsyncIterable<Uint8Array> {
  try {
    let bytes = first;
    while (bytes !== undefined) {
      yield bytes;
      bytes = await receive(stream, nodeId, signal);
    }
  } finally {
    stream.close();
  }
}

/** @returns undefined once the agent is done */
async function receive(
  stream: VolumeStream,
  nodeId: NodeId,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const reply = await nextReply(stream, nodeId, signal);
  return reply.kind === "content" ? reply.bytes : undefined;
}
