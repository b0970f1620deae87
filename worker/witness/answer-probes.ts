/** Answers the probes of other nodes, on the UDP port with the number of the cluster's TCP port. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIPv6 } from "node:net";

import type { NodeId } from "../../shared/model/ids.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { HostPort } from "../../shared/rpc/host-port.js";
import { probeReply } from "./probe-datagram.js";

export interface AnswerProbesOptions {
  readonly nodeId: NodeId;
  readonly listen: HostPort;
  readonly logger: Logger;
}

/** Answers until `signal` aborts. The node also works without the port. */
export async function answerProbes(
  { listen, logger, nodeId }: AnswerProbesOptions,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return;
  const socket = createSocket(isIPv6(listen.host) ? "udp6" : "udp4");
  socket.on("error", ({ message: reason }) => {
    logger.warn(
      { reason },
      "cannot answer probes: this node is down when the leader cannot reach it",
    );
  });
  socket.on("message", (datagram, { address, port }) => {
    const reply = probeReply(nodeId, datagram);
    // Sending to port 0 throws. A reply that fails is asked for again.
    if (reply !== undefined && port !== 0) socket.send(reply, port, address, () => undefined);
  });
  socket.bind(listen.port, listen.host);
  await once(signal, "abort");
  socket.close();
}
