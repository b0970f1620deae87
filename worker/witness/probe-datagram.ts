/**
 * The datagrams of a probe. A request names the node, so that another host with its address does not
 * answer. The reply is shorter and is no request, so forged senders cause no amplification or loop.
 */
import type { NodeId } from "../../shared/model/ids.js";

export const NONCE_BYTES = 16;

export function probeRequest(nodeId: NodeId, nonce: Buffer): Buffer {
  return Buffer.concat([nonce, Buffer.from(`skep probe ${nodeId}`)]);
}

/** @returns the request's nonce; undefined unless the datagram is a request for this node */
export function probeReply(nodeId: NodeId, datagram: Buffer): Buffer | undefined {
  const nonce = datagram.subarray(0, NONCE_BYTES);
  return datagram.equals(probeRequest(nodeId, nonce)) ? nonce : undefined;
}
