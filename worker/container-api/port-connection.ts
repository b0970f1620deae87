/** Connects a hijacked connection to a port of a task: `POST /skep/v1/containers/{id}/connect`. */
import { createSocket } from "node:dgram";
import { connect, isIPv6 } from "node:net";

import { DatagramDecoder, encodeDatagram } from "../../shared/datagrams.js";
import {
  acceptUpgrade,
  type ErrorReply,
  type HijackedConnection,
  join,
} from "../../shared/http-proxy.js";

export interface PortAddress {
  readonly host: string;
  readonly port: number;
  readonly protocol: "tcp" | "udp";
}

/** A task is on the same host: it answers at once or not at all. */
const CONNECT_TIMEOUT_MS = 5_000;

/** @param query of the request: `?port=80&protocol=tcp` */
export function parsePort(query: string): Omit<PortAddress, "host"> | undefined {
  const parameters = new URLSearchParams(query);
  const port = Number(parameters.get("port"));
  const protocol = parameters.get("protocol") ?? "tcp";
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return undefined;
  return protocol === "tcp" || protocol === "udp" ? { port, protocol } : undefined;
}

/** @param refuse answers the request if there is no connection */
export function connectToPort(
  client: HijackedConnection,
  address: PortAddress,
  refuse: (reply: ErrorReply) => void,
): void {
  if (client.head.length > 0) client.socket.unshift(client.head);
  if (address.protocol === "tcp") connectStream(client, address, refuse);
  else connectDatagrams(client, address);
}

function connectStream(
  { socket: client }: HijackedConnection,
  { host, port }: PortAddress,
  refuse: (reply: ErrorReply) => void,
): void {
  const server = connect({ host, port, allowHalfOpen: true, noDelay: true });
  const fail = (error: Error): void => {
    refuse({ status: 502, message: `cannot connect to port ${port}: ${error.message}` });
  };
  server.setTimeout(CONNECT_TIMEOUT_MS, () => server.destroy(new Error("no answer")));
  server.once("error", fail);
  server.once("connect", () => {
    server.setTimeout(0);
    server.off("error", fail);
    acceptUpgrade(client);
    join(client, server);
  });
}

function connectDatagrams({ socket: client }: HijackedConnection, address: PortAddress): void {
  const { host, port } = address;
  const server = createSocket(isIPv6(host) ? "udp6" : "udp4");
  const decoder = new DatagramDecoder();
  client.on("data", (chunk: Buffer) => {
    for (const datagram of decoder.push(chunk)) server.send(datagram, port, host);
  });
  server.on("message", (datagram) => {
    // A datagram that the client does not read in time is dropped, as on a network.
    if (!client.writableNeedDrain) client.write(encodeDatagram(datagram));
  });
  // Nothing listens there yet, or any more: the next datagram may arrive.
  server.on("error", () => undefined);
  client.once("end", () => client.end());
  client.once("close", () => server.close());
  acceptUpgrade(client);
}
