/**
 * A raw socket for IP protocol 50, which Node.js cannot open. It is part of the probe of ports, and works
 * without IPsec in the kernel. It gets the packets that the host's firewall has accepted.
 */
import { existsSync } from "node:fs";

const AF_INET = 2;
const SOCK_RAW = 3;
const SOCK_NONBLOCK = 0x8_00;
export const IPPROTO_ESP = 50;
const PACKET_BYTES_MAX = 1_500;

/** The part of koffi's native code that needs none of its JavaScript. */
interface Koffi {
  errno(): number;
  load(library: null): { func(declaration: string): (...args: unknown[]) => number };
}

export interface EspSocket {
  /** A packet that this host refuses to send does not arrive, which is the result. */
  send(payload: Buffer, address: string): void;
  /** @returns the payloads that have arrived since the socket was opened */
  drain(): Buffer[];
}

/**
 * @param bundle the folder of the host's bundle
 * @returns undefined for a release before 0.4.0, which has no native code
 */
export function openEspSocket(bundle: string): EspSocket | undefined {
  const path = `${bundle}/koffi/linux_${process.arch}/koffi.node`;
  if (!existsSync(path)) return undefined;
  const addon = { exports: {} };
  process.dlopen(addon, path);
  const koffi = addon.exports as Koffi;
  const libc = koffi.load(null);
  const socket = libc.func("int socket(int, int, int)");
  const sendto = libc.func("long sendto(int, void *, size_t, int, void *, uint32_t)");
  const recv = libc.func("long recv(int, void *, size_t, int)");
  const fd = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK, IPPROTO_ESP);
  if (fd < 0) throw new Error(`cannot open a socket for ESP: error ${koffi.errno()}`);
  return {
    send(payload, address) {
      const target = socketAddress(address);
      sendto(fd, payload, payload.length, 0, target, target.length);
    },
    drain() {
      const payloads: Buffer[] = [];
      for (;;) {
        const packet = Buffer.alloc(PACKET_BYTES_MAX);
        const length = recv(fd, packet, packet.length, 0);
        if (length < 0) return payloads;
        const headerBytes = 4 * (packet.readUInt8(0) & 0x0f);
        payloads.push(packet.subarray(headerBytes, length));
      }
    },
  };
}

/** A `sockaddr_in`: the domain, a port, the address, and padding. */
function socketAddress(address: string): Buffer {
  const bytes = Buffer.alloc(16);
  bytes.writeUInt16LE(AF_INET);
  bytes.set(address.split(".").map(Number), 4);
  return bytes;
}
