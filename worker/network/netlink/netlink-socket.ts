/**
 * A netlink socket in a network namespace. The kernel carries out a request while it is written, and may wait
 * for a lock meanwhile, so that is left to Node's pool of threads.
 */
import { close, read, readSync, write, writeSync } from "node:fs";
import { getSystemErrorName, promisify } from "node:util";

import { Limiter } from "../../../shared/async/limiter.js";
import { KIB } from "../../../shared/core/bytes.js";
import { KernelRefusedError } from "../kernel/kernel.js";
import { parseReplies } from "./core/netlink.js";
import { type NetlinkProtocol, openNetlink, type Place } from "./system-calls.js";

const readLater = promisify(read);
const writeLater = promisify(write);
const closeLater = promisify(close);

/**
 * The whole process makes one request at a time, because the Raft log needs the thread pool too.
 */
const requests = new Limiter(1);
/** Closing waits for an RCU grace period after a change of rules, so it has its own queue. */
const closings = new Limiter(1);
/** The kernel sends no more than 32 KiB at once. */
const datagram = Buffer.alloc(64 * KIB);

export class NetlinkError extends KernelRefusedError {
  /** Such as `ENOENT`. */
  readonly errno: string;

  constructor(errno: string) {
    super(`the kernel refused a request: ${errno}`);
    this.errno = errno;
  }
}

/** The methods return the payloads of the replies, and throw NetlinkError. */
export class NetlinkSocket implements Disposable {
  #fd: number | undefined;

  /** @throws KernelRefusedError, or that the namespace is gone */
  static async open(place: Place, protocol: NetlinkProtocol): Promise<NetlinkSocket> {
    return new NetlinkSocket(await openNetlink(place, protocol));
  }

  private constructor(fd: number) {
    this.#fd = fd;
  }

  /** @param request asks for an acknowledgement */
  send(request: Uint8Array): Promise<Uint8Array[]> {
    return this.#exchange((fd) => writeLater(fd, request), receiveNow);
  }

  /** Sends on the main thread. The request must be brief, and take no lock of the whole host. */
  sendNow(request: Uint8Array): Promise<Uint8Array[]> {
    return this.#exchange((fd) => writeSync(fd, request), receiveNow);
  }

  /** The kernel goes on with a dump while its replies are read. */
  dump(request: Uint8Array): Promise<Uint8Array[]> {
    const receive = async (fd: number): Promise<number> =>
      (await readLater(fd, datagram, 0, datagram.length, null)).bytesRead;
    return this.#exchange((fd) => writeLater(fd, request), receive);
  }

  /** Requests that have begun are completed. */
  [Symbol.dispose](): void {
    void requests.run(() => {
      const fd = this.#fd;
      this.#fd = undefined;
      if (fd !== undefined) void closings.run(() => closeLater(fd));
      return Promise.resolve();
    });
  }

  #exchange(
    transmit: (fd: number) => unknown,
    receive: (fd: number) => number | Promise<number>,
  ): Promise<Uint8Array[]> {
    return requests.run(async () => {
      const fd: number | undefined = this.#fd;
      const replies: Uint8Array[] = [];
      if (fd === undefined) throw new NetlinkError("EBADF");
      try {
        await transmit(fd);
        for (;;) {
          const { errno, payloads } = parseReplies(
            new Uint8Array(datagram.subarray(0, await receive(fd))),
          );
          replies.push(...payloads);
          if (errno === 0) return replies;
          if (errno !== undefined) throw new NetlinkError(getSystemErrorName(-errno));
        }
      } catch (error) {
        discardReplies(fd);
        const { code, syscall } = error as NodeJS.ErrnoException;
        throw syscall === undefined ? error : new NetlinkError(code ?? "");
      }
    });
  }
}

function receiveNow(fd: number): number {
  return readSync(fd, datagram);
}

/** Each part of a refused transaction may have its error, which the next request must not take for its own. */
function discardReplies(fd: number): void {
  for (;;) {
    try {
      receiveNow(fd);
    } catch (error) {
      // `ENOBUFS` means that some replies were dropped. Others may still wait.
      if ((error as NodeJS.ErrnoException).code !== "ENOBUFS") return;
    }
  }
}
