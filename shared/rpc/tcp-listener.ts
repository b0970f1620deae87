/**
 * Listens for connections, and keeps up with many of them while the process is busy.
 *
 * Node.js accepts one connection per descriptor and turn of the event loop. A busy leader has a few turns a
 * second, and a thousand agents would give up in the kernel's queue. So once connections queue, it listens on
 * several copies of the descriptor.
 */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";

import type { Logger } from "../ports/logger.js";
import type { HostPort } from "./host-port.js";

/** The accept queue has Linux's default `somaxconn`. To agents a full queue looks like a partition. */
const BACKLOG = 4_096;
/**
 * If a connection arrives in this many turns of the event loop in a row, connections are queueing.
 */
const QUEUEING_TURNS = 16;
/** With the original descriptor, the process then accepts 64 connections in each turn. */
const COPIES = 63;
/** The command of `fcntl` that copies a descriptor, as Linux numbers it. */
const F_DUPFD_CLOEXEC = 1_030;

export class TcpListener {
  readonly #onConnection: (socket: Socket) => void;
  readonly #logger: Logger;
  readonly #server = createServer((socket) => this.#accepted(socket));
  #copies: Server[] | undefined;
  #turnsInARow = 0;

  constructor(onConnection: (socket: Socket) => void, logger: Logger) {
    this.#onConnection = onConnection;
    this.#logger = logger;
  }

  /** @returns the port, which the system chooses if the address has port 0 */
  async listen(address: HostPort): Promise<number> {
    await once(this.#server.listen({ ...address, backlog: BACKLOG }), "listening");
    this.#server.on("error", (error) => this.#logFailure(error));
    return (this.#server.address() as AddressInfo).port;
  }

  /** The port is free at once. Open connections stay. */
  close(): void {
    for (const server of [this.#server, ...(this.#copies ?? [])]) server.close();
  }

  #accepted(socket: Socket): void {
    this.#onConnection(socket);
    if (this.#copies !== undefined || process.platform !== "linux") return;
    const turns = ++this.#turnsInARow;
    const endOfNextTurn = (): void => {
      if (this.#turnsInARow === turns) this.#turnsInARow = 0;
    };
    setImmediate(() => setImmediate(endOfNextTurn));
    if (turns < QUEUEING_TURNS) return;
    this.#copies = [];
    this.#addCopies(this.#copies).catch((error: unknown) => this.#logFailure(error));
  }

  async #addCopies(copies: Server[]): Promise<void> {
    const { default: koffi } = await import("koffi");
    const fcntl = koffi.load(null).func("int fcntl(int, int, int)") as (
      ...args: number[]
    ) => number;
    if (!this.#server.listening) return;
    // Node.js has no public way to the descriptor.
    const { fd: original } = (this.#server as Server & { _handle: { fd: number } })._handle;
    while (copies.length < COPIES) {
      const fd = fcntl(original, F_DUPFD_CLOEXEC, 0);
      if (fd < 0) throw new Error(`cannot copy the descriptor: error ${koffi.errno()}`);
      const copy = createServer(this.#onConnection).on("error", (error) => this.#logFailure(error));
      copies.push(copy.listen({ fd }, BACKLOG));
    }
  }

  #logFailure(error: unknown): void {
    this.#logger.warn({ error }, "cannot accept connections as fast as they arrive");
  }
}
