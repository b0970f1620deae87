/** The streams on which agents send and receive the content of volumes. */
import { UnavailableError } from "../../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { RemoteError } from "../../../../../shared/rpc/rpc-error.js";
import {
  CONNECT_VOLUME,
  TRANSFER_VOLUME,
  type VolumeOrder,
  type VolumeReply,
} from "../../../../../shared/rpc/volumes-rpc.js";
import type { AgentStreamProtocol } from "../../../../dispatcher/node-access/agent-streams.js";
import type {
  MessageStream,
  MessageStreams,
} from "../../../../dispatcher/node-access/message-streams.js";
import type { OrderContext } from "./node-volumes.js";

export const VOLUME_STREAMS: AgentStreamProtocol<VolumeReply, VolumeOrder> = {
  purpose: "volume",
  open: TRANSFER_VOLUME,
  connect: CONNECT_VOLUME,
  streamIdOf: (message) => (message.kind === "hello" ? message.streamId : undefined),
};

/** One order for a volume of one node, with its answer. */
export type VolumeStream = Omit<MessageStream<VolumeReply, VolumeOrder>, "first">;

export type VolumeStreams = MessageStreams<VolumeReply, VolumeOrder>;

/** @throws the agent's error; UnavailableError the result is unknown */
export async function nextReply(
  stream: VolumeStream,
  nodeId: NodeId,
  signal: AbortSignal,
): Promise<VolumeReply> {
  const reply = await stream.next(signal);
  if (reply === undefined || reply.kind === "hello")
    throw new UnavailableError(`the agent of node ${nodeId} has disconnected`);
  if (reply.kind !== "done" || reply.failure === undefined) return reply;
  const { code, message } = reply.failure;
  throw code === "unavailable"
    ? new UnavailableError(message)
    : new RemoteError(code, message, { address: nodeId });
}

/** @throws as `nextReply` */
export async function awaitDone(
  stream: VolumeStream,
  nodeId: NodeId,
  { onMoments, onProgress, signal }: OrderContext,
): Promise<void> {
  for (;;) {
    const reply = await nextReply(stream, nodeId, signal);
    if (reply.kind === "done") return;
    if (reply.kind === "progress") onProgress?.(reply.progress);
    if (reply.kind === "moments")
      onMoments?.({ moments: reply.moments, transfers: reply.transfers });
  }
}
