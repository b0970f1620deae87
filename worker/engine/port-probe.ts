/** Probes a port of a task from its host, as a router reaches it. The image needs no program for that. */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { get, type IncomingMessage, type OutgoingHttpHeaders } from "node:http";
import { connect, SocketAddress } from "node:net";
import { endianness } from "node:os";

import { onAbort } from "../../shared/async/signals.js";
import { MIB } from "../../shared/core/bytes.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { PortProbe } from "../../shared/model/readiness.js";
import type { Clock } from "../../shared/ports/clock.js";
import { type Listener, type ProbeFailure, refused } from "./core/probe-failure.js";

export interface PortTarget {
  readonly address: string;
  /**
   * A process of the task. It is undefined on the host's network, whose sockets are mostly those of
   * others.
   */
  readonly pid?: number | undefined;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

export const HOST_ADDRESS = "127.0.0.1";

/** The local address and port of a listening socket in `/proc/net/tcp` (proc(5)). */
const LISTENING = / ([\dA-F]+):([\dA-F]{4}) 0+:0000 0A /g;

/** @returns undefined if it has passed */
export async function probePort(
  probe: PortProbe,
  target: PortTarget,
  signal: AbortSignal,
): Promise<ProbeFailure | undefined> {
  const first = await attempt(probe, target, signal);
  if (first?.reason !== "not-listening" || target.pid === undefined) return first;
  const cause = refused(probe.port, await listenersOf(target.pid));
  // The program may have begun to listen in between.
  const second = cause.reason === "other-address" ? await attempt(probe, target, signal) : first;
  return second?.reason === "not-listening" ? cause : second;
}

/**
 * An attempt connects only to the task, and reads no body, which could be disclosed. It returns the
 * target of a redirect, which the caller may request from the same task.
 */
async function attempt(
  probe: PortProbe,
  { address, clock, timeoutMs }: PortTarget,
  signal: AbortSignal,
): Promise<ProbeFailure | undefined> {
  signal.throwIfAborted();
  const { port } = probe;
  // The query may have a token, and the failure appears in the output of deployments.
  const what =
    probe.kind === "http"
      ? `GET ${probe.path.replace(/\?.*/, "")} on port ${port}`
      : `port ${port}`;
  const socket = connect(port, address);
  const timer = clock.after(timeoutMs, () =>
    socket.destroy(new Error(`no answer within ${timeoutMs / SECOND_MS}s`)),
  );
  const unlisten = onAbort(signal, () => socket.destroy(new Error("aborted")));
  try {
    await once(socket, "connect");
    if (probe.kind === "tcp") return undefined;
    const headers = headersOf(probe, socket.localAddress);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(
        { createConnection: () => socket, path: probe.path, headers, maxHeaderSize: MIB },
        resolve,
      )
        .on("upgrade", resolve)
        .on("error", reject);
    });
    const { statusCode = 0 } = response;
    if (statusCode < (probe.failsFrom ?? 400)) return undefined;
    return {
      reason: "http-status",
      detail: `${what} answers with status ${statusCode}`,
      status: statusCode,
      ...redirectOf(response),
    };
  } catch (error) {
    signal.throwIfAborted();
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ECONNREFUSED"
      ? refused(port, [])
      : { reason: "no-answer", detail: `${what}: ${message}` };
  } finally {
    timer.cancel();
    unlisten();
    socket.destroy();
  }
}

function redirectOf({ headers, statusCode = 0 }: IncomingMessage): Pick<ProbeFailure, "location"> {
  const { location, "set-cookie": cookies } = headers;
  const isRedirect = statusCode >= 300 && statusCode < 400;
  return isRedirect && location !== undefined && cookies === undefined ? { location } : {};
}

/**
 * If the probe has `forwarding`, these are the headers that Caddy would send for a visitor on this
 * host.
 */
function headersOf(
  { forwarding, hostHeader }: Extract<PortProbe, { kind: "http" }>,
  client = HOST_ADDRESS,
): OutgoingHttpHeaders {
  const headers = { host: hostHeader, "user-agent": "skep-ready", accept: "*/*" };
  if (forwarding === undefined) return headers;
  return {
    ...headers,
    "x-forwarded-for": client,
    "x-forwarded-host": hostHeader,
    "x-forwarded-proto": forwarding.scheme,
    "x-real-ip": client,
    ...(forwarding.prefix !== undefined && { "x-forwarded-prefix": forwarding.prefix }),
  };
}

async function listenersOf(pid: number): Promise<Listener[]> {
  // The process may have ended, and a kernel without IPv6 has no second table.
  const read = (name: string): Promise<string> =>
    readFile(`/proc/${pid}/net/${name}`, "latin1").catch(() => "");
  const tables = await Promise.all([read("tcp"), read("tcp6")]);
  return [...tables.join("").matchAll(LISTENING)].map(([, address = "", port = ""]) => ({
    host: hostOf(address),
    port: Number.parseInt(port, 16),
  }));
}

/** The kernel prints an address as words of 32 bits in the host's byte order. */
function hostOf(hex: string): string {
  const bytes = Buffer.from(hex, "hex");
  if (endianness() === "LE") bytes.swap32();
  if (bytes.length === 4) return bytes.join(".");
  const groups = bytes.toString("hex").replaceAll(/.{4}(?!$)/g, "$&:");
  const { address } = new SocketAddress({ address: groups, family: "ipv6" });
  return /^::ffff:([\d.]+)$/.exec(address)?.[1] ?? `[${address}]`;
}
