/** The streams on which agents send and receive the content of volumes. */
import {
  CONNECT_VOLUME,
  TRANSFER_VOLUME,
  type VolumeOrder,
  type VolumeReply,
} from "../../../shared/rpc/volumes-rpc.js";
import type { AgentStreamProtocol } from "../agent-streams.js";
import type { MessageStream, MessageStreams } from "../message-streams.js";

export const VOLUME_STREAMS: AgentStreamProtocol<VolumeReply, VolumeOrder> = {
  purpose: "volume",
  open: TRANSFER_VOLUME,
  connect: CONNECT_VOLUME,
  streamIdOf: (message) => (message.kind === "hello" ? message.streamId : undefined),
};

/** One order for a volume of one node, with its answer. */
export type VolumeStream = MessageStream<VolumeReply, VolumeOrder>;

export type VolumeStreams = MessageStreams<VolumeReply, VolumeOrder>;
