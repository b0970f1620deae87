/** Sends requests about containers to the node that has them, through a tunnel. */
import { request as httpRequest } from "node:http";

import { ClusterError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { type ErrorReply, HttpProxy } from "../../../shared/http-proxy.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { nodeHostname } from "../../../shared/model/node.js";
import type { TunnelContent } from "../../dispatcher/node-access/tunnels/tunnels.js";
import type { ApiManager } from "../api-host.js";

/** @param toErrorReply the response if the node cannot be reached */
export function proxyToNode(
  { store, tunnels }: Pick<ApiManager, "store" | "tunnels">,
  { content, nodeId }: { readonly content: TunnelContent; readonly nodeId: NodeId },
  toErrorReply: (error: unknown) => ErrorReply,
): HttpProxy {
  const unreachable = (cause: unknown): Error => {
    const node = store.committed.node(nodeId);
    const name = node === undefined ? nodeId : nodeHostname(node);
    const reason = node?.status.state === "down" ? "it is down" : (cause as Error).message;
    return new UnavailableError(`node ${name} is not available: ${reason}`, { cause });
  };
  const engine = {
    // The node's agent uses another version if its engine needs one.
    nearestVersion: (wanted: string) => Promise.resolve(wanted),
    open: async (options: Parameters<typeof httpRequest>[1]) => {
      try {
        const socket = await tunnels.open(nodeId, content);
        return httpRequest({ ...options, createConnection: () => socket });
      } catch (error) {
        throw error instanceof ClusterError ? unreachable(error) : error;
      }
    },
    unreachableError: unreachable,
  };
  return new HttpProxy(engine, toErrorReply);
}
