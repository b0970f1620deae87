/** Tunnels over a bulk connection (`shared/rpc/bulk-connection.ts`), for copies of files. */
import type { Duplex } from "node:stream";

import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { bindToStream } from "../../../../shared/rpc/bulk-connection.js";
import type { RpcServer } from "../../../../shared/rpc/rpc-server.js";

/**
 * This is as long as the opening of a tunnel may take. The tunnel's stream shows the loss of the
 * agent sooner.
 */
const CONNECT_TIMEOUT_MS = 20_000;

interface ExpectedConnection {
  readonly nodeId: NodeId;
  readonly accept: (socket: Duplex) => void;
}

export class BulkTunnels {
  readonly #clock: Clock;
  /** The expected connections, by the id of their stream. */
  readonly #expected = new Map<string, ExpectedConnection>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  serveOn(server: Pick<RpcServer, "bulk">): void {
    server.bulk((socket, { nodeId, streamId }) => {
      const expected = this.#expected.get(streamId);
      if (expected?.nodeId === nodeId) {
        this.#expected.delete(streamId);
        expected.accept(socket);
      } else socket.destroy();
    });
  }

  /**
   * Accepts one connection of this node with this id.
   * @returns a function after which it is refused
   */
  expect(
    { nodeId, streamId }: { readonly nodeId: NodeId; readonly streamId: string },
    accept: (socket: Duplex) => void,
  ): () => void {
    this.#expected.set(streamId, { nodeId, accept });
    return () => this.#expected.delete(streamId);
  }

  /**
   * @param stream the tunnel's stream, which has to stay open
   * @param request asks the agent for the connection
   * @throws UnavailableError it did not connect
   */
  async open(
    { nodeId, streamId }: { readonly nodeId: NodeId; readonly streamId: string },
    stream: Duplex,
    request: () => void,
  ): Promise<Duplex> {
    // The end of the stream is noticed only while it is read.
    stream.resume();
    const timer = this.#clock.after(CONNECT_TIMEOUT_MS, () => stream.destroy());
    try {
      const socket = await new Promise<Duplex>((accept, reject) => {
        this.#expected.set(streamId, { nodeId, accept });
        stream.once("close", () =>
          reject(new UnavailableError("its agent did not open a connection for the data")),
        );
        request();
      });
      bindToStream(socket, stream);
      return socket;
    } finally {
      timer.cancel();
      this.#expected.delete(streamId);
    }
  }
}
