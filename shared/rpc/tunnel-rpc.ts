/** RPC methods for connections to the containers of other hosts (`proto/tunnels.proto`). */
import { methodAt } from "./protocol.js";
import { ANY_NODE, type Empty, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import type { ConnectAgentRequest } from "./stream-target.js";

export interface TunnelChunk {
  /** This field is only in the agent's first message, which has no data. */
  readonly streamId?: string;
  readonly data?: Uint8Array;
  /** No data follows in this direction. */
  readonly end?: boolean;
  /** The agent can, or has to, open a bulk connection for the data (`bulk-connection.ts`). */
  readonly bulk?: boolean;
}

export const OPEN_TUNNEL: StreamMethod<TunnelChunk, TunnelChunk> = {
  ...methodAt("/skep.tunnels.v1.Tunnels/Open"),
  content: "bulk",
  callers: ANY_NODE,
};

/**
 * Has the agent of a node open an `OPEN_TUNNEL` stream to the caller.
 * @throws NoLeaderError; UnavailableError the node has no session; FailedPreconditionError its release
 *   has no tunnels
 */
export const CONNECT_TUNNEL: UnaryMethod<ConnectAgentRequest, Empty> = {
  ...methodAt("/skep.tunnels.v1.Tunnels/Connect"),
  callers: ["manager"],
};
