/**
 * A copy between two nodes. A firewall may keep workers from reaching each other, so both connect to this manager,
 * which passes the bytes on as fast as the slower side takes them.
 */
import type { Duplex } from "node:stream";

import { childController, onAbort, pause } from "../../../../../shared/async/signals.js";
import { ClusterError, UnavailableError } from "../../../../../shared/errors/cluster-error.js";
import { newId, type NodeId } from "../../../../../shared/model/ids.js";
import type { CopyOrder } from "../../../../../shared/model/volumes/volume-orders.js";
import type { Clock } from "../../../../../shared/ports/clock.js";
import type { Random } from "../../../../../shared/ports/random.js";
import type { BulkTunnels } from "../../../../dispatcher/node-access/tunnels/bulk-tunnels.js";
import type { OrderContext } from "./node-volumes.js";
import { awaitDone, nextReply, type VolumeStream, type VolumeStreams } from "./volume-streams.js";

/** When one side was cut off, the other has this long to report the cause. */
const CAUSE_WAIT_MS = 5_000;

export interface RelayOptions {
  readonly streams: Pick<VolumeStreams, "open">;
  readonly bulk: Pick<BulkTunnels, "expect">;
  readonly clock: Clock;
  readonly random: Random;
}

export async function relayCopy(
  { bulk, clock, random, streams }: RelayOptions,
  nodeId: NodeId,
  { from, holdId, isPooled = false, to }: CopyOrder,
  context: OrderContext,
): Promise<void> {
  using ending = childController(context.signal);
  const { signal } = ending;
  const open = async (node: NodeId): Promise<VolumeStream> => {
    const stream = await streams.open(node, signal);
    onAbort(signal, () => stream.close());
    return stream;
  };
  const sockets: Duplex[] = [];
  const expectConnection = (node: NodeId): string => {
    const streamId: string = newId(random);
    const forget = bulk.expect({ nodeId: node, streamId }, (socket) => {
      onAbort(signal, () => socket.destroy());
      for (const other of sockets) join(socket, other);
      sockets.push(socket);
    });
    onAbort(signal, forget);
    return streamId;
  };
  try {
    const [sender, receiver] = await Promise.all([open(from.nodeId), open(nodeId)]);
    const isLast = holdId !== undefined;
    sender.send({
      kind: "send",
      copy: from,
      connectionId: expectConnection(from.nodeId),
      ...(isLast && { holdId }),
    });
    const offer = await nextReply(sender, from.nodeId, signal);
    if (offer.kind !== "offer")
      throw new UnavailableError(`node ${from.nodeId} did not offer its volume`);
    receiver.send({
      kind: "receive",
      copy: to,
      connectionId: expectConnection(nodeId),
      labels: offer.labels,
      isLast,
      isPooled,
    });
    const sides = [
      awaitDone(receiver, nodeId, { ...context, signal }),
      awaitDone(sender, from.nodeId, { signal }),
    ];
    await Promise.all(sides).catch(async (error: unknown) => {
      const causes = Promise.all(sides.map((side) => side.catch(throwUnlessCutOff)));
      await Promise.race([causes, pause(clock, CAUSE_WAIT_MS, signal)]);
      throw error;
    });
  } finally {
    ending.abort(new UnavailableError("the copy has ended"));
  }
}

function join(a: Duplex, b: Duplex): void {
  forward(a, b);
  forward(b, a);
}

function forward(from: Duplex, to: Duplex): void {
  from.once("close", () => to.end()).pipe(to);
  if (from.destroyed) to.end();
}

function throwUnlessCutOff(error: unknown): void {
  if (!(error instanceof ClusterError) || error.code !== "unavailable") throw error;
}
