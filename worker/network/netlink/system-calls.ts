/**
 * Opens sockets in other network namespaces, with the system calls that Node.js lacks. koffi calls them in the
 * C library. A socket stays in its namespace, and keeps it alive until it is closed.
 *
 * A namespace belongs to a thread, and this one is back in its own before any other code runs. Meanwhile
 * `/proc/net` shows the other namespace to the whole process, so read `/proc/thread-self/net` instead.
 */
import { closeSync, openSync, readFileSync } from "node:fs";
import { getSystemErrorName } from "node:util";

import { addressBytes } from "../../../shared/model/ip-address.js";
import { KernelRefusedError, type Namespace } from "../kernel/kernel.js";
import { joined, uint32 } from "./core/netlink.js";

const CLONE_NEWNET = 0x40_00_00_00;
const DOMAINS = { inet: 2, inet6: 10, netlink: 16 } as const;
const TYPES = { tcp: 1, udp: 2, raw: 3 } as const;
const SOCK_NONBLOCK = 0x8_00;
const SOCK_CLOEXEC = 0x8_00_00;
const NETLINK_PROTOCOLS = { route: 0, netfilter: 12 } as const;
const SOL_SOCKET = 1;
const SO_SNDBUF = 7;
const SO_SNDBUFFORCE = 32;
const SOL_NETLINK = 270;
const NETLINK_CAP_ACK = 10;
/** A transaction is one datagram. This is only a limit, which allows a million elements. */
const DATAGRAM_BYTES_MAX = 64 * 2 ** 20;

export type NetlinkProtocol = keyof typeof NETLINK_PROTOCOLS;

/** `new` stands for a namespace that ends with the socket. */
export type Place = Namespace | { readonly kind: "new" };

interface Libc {
  readonly errno: () => number;
  readonly setns: (fd: number, type: number) => number;
  readonly unshare: (type: number) => number;
  readonly socket: (domain: number, type: number, protocol: number) => number;
  readonly bind: (fd: number, address: Uint8Array, length: number) => number;
  readonly setsockopt: (
    fd: number,
    level: number,
    name: number,
    value: Uint8Array,
    length: number,
  ) => number;
}

let loading: Promise<Libc> | undefined;

/**
 * The library is loaded at its first use: a host without networks needs no native code, and may
 * have none that fits.
 */
async function loadLibc(): Promise<Libc> {
  const { default: koffi } = await import("koffi");
  // The process has the functions of its C library, whichever that is.
  const library = koffi.load(null);
  return {
    errno: () => koffi.errno(),
    setns: library.func("int setns(int, int)"),
    unshare: library.func("int unshare(int)"),
    socket: library.func("int socket(int, int, int)"),
    bind: library.func("int bind(int, void *, uint32_t)"),
    setsockopt: library.func("int setsockopt(int, int, int, void *, uint32_t)"),
  };
}

/** @returns a descriptor that does not block @throws KernelRefusedError, or that the namespace is gone */
export async function openNetlink(place: Place, protocol: NetlinkProtocol): Promise<number> {
  const libc = await (loading ??= loadLibc());
  const fd = openSocket(libc, place, DOMAINS.netlink, TYPES.raw, NETLINK_PROTOCOLS[protocol]);
  const set = (level: number, name: number, value: number): boolean =>
    libc.setsockopt(fd, level, name, uint32(value), 4) === 0;
  // In a user namespace, only the host's limit is allowed.
  if (!set(SOL_SOCKET, SO_SNDBUFFORCE, DATAGRAM_BYTES_MAX))
    set(SOL_SOCKET, SO_SNDBUF, DATAGRAM_BYTES_MAX);
  set(SOL_NETLINK, NETLINK_CAP_ACK, 1); // an error need not repeat its request
  return fd;
}

/**
 * @param port 0: a free one
 * @returns a descriptor that is bound to the port
 * @throws KernelRefusedError, or that the namespace is gone
 */
export async function openBound(
  namespace: Namespace,
  protocol: "tcp" | "udp",
  address: string,
  port = 0,
): Promise<number> {
  const libc = await (loading ??= loadLibc());
  const bytes = addressBytes(address);
  const domain = bytes.length === 4 ? DOMAINS.inet : DOMAINS.inet6;
  // `sockaddr_in` and `sockaddr_in6`, which begin with the domain and the port.
  const rest = domain === DOMAINS.inet ? [bytes, new Uint8Array(8)] : [uint32(0), bytes, uint32(0)];
  const name = joined([uint32(domain), ...rest]);
  new DataView(name.buffer, name.byteOffset).setUint16(2, port);
  const fd = openSocket(libc, namespace, domain, TYPES[protocol], 0);
  try {
    checked(libc, `bind to ${address}`, libc.bind(fd, name, name.length));
    return fd;
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

/** Reads a setting or a counter under `/proc/sys/net`. @throws KernelRefusedError, and the errors of files */
export async function readSysctl(namespace: Namespace, name: string): Promise<string> {
  const libc = await (loading ??= loadLibc());
  return inside(libc, namespace, () => readFileSync(`/proc/sys/net/${name}`, "utf8").trim());
}

function openSocket(
  libc: Libc,
  place: Place,
  domain: number,
  type: number,
  protocol: number,
): number {
  return inside(libc, place, () =>
    checked(libc, "socket", libc.socket(domain, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol)),
  );
}

/** Runs `work`, which must be synchronous, with this thread in another namespace. */
function inside<Result>(libc: Libc, place: Place, work: () => Result): Result {
  const own = openSync("/proc/thread-self/ns/net", "r");
  try {
    // A process that may not return to its namespace must not leave it.
    checked(libc, "setns", libc.setns(own, CLONE_NEWNET));
    enter(libc, place);
    try {
      return work();
    } finally {
      // If the thread stayed there, this process would open its connections in a task's namespace.
      if (libc.setns(own, CLONE_NEWNET) !== 0) process.abort();
    }
  } finally {
    closeSync(own);
  }
}

function enter(libc: Libc, place: Place): void {
  if (typeof place !== "string") {
    checked(libc, "unshare", libc.unshare(CLONE_NEWNET));
    return;
  }
  const other = openSync(place, "r");
  try {
    checked(libc, "setns", libc.setns(other, CLONE_NEWNET));
  } finally {
    closeSync(other);
  }
}

function checked(libc: Libc, call: string, result: number): number {
  if (result >= 0) return result;
  throw new KernelRefusedError(`${call} failed: ${getSystemErrorName(-libc.errno())}`);
}
