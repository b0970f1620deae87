/**
 * Runs on each host while the ports between them are tested. It is sent to hosts as one file, so it
 * imports only Node's modules. It answers each line of its input with a line of JSON:
 *
 * 1. `Listen`: it opens the ports, and reports the host's addresses.
 * 2. `Send`: it connects and sends datagrams to the other hosts, and reports the connections.
 * 3. Any line: it reports the datagrams that have arrived.
 *
 * The UDP ports of a member of a cluster are in use. There a temporary table of nftables counts the
 * datagrams, after the host's firewall has seen them.
 */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { type EventEmitter, once } from "node:events";
import { connect, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

export interface Listen {
  /** Eight hexadecimal digits, which tell this test from others. */
  readonly token: string;
  readonly index: number;
  readonly hosts: number;
  readonly tcpPort: number;
  readonly udpPorts: readonly number[];
  /** The host's address in its cluster, if it is in one. */
  readonly memberAddress: string | undefined;
}

export interface Listening {
  readonly addresses: readonly { readonly name: string; readonly address: string }[];
  /** The ports that other programs have, such as `2377/tcp`. */
  readonly inUse: readonly string[];
}

export type Send = readonly {
  readonly to: number;
  readonly address: string;
  /** On a member of the cluster, `skepd` may accept the connection in place of the probe. */
  readonly isMember: boolean;
}[];

const CONNECT_LIMIT_MS = 3_000;
/** A first datagram may be lost while the address is resolved. */
const DATAGRAMS = 4;
const DATAGRAM_PERIOD_MS = 150;
/**
 * The first 8 bytes of a datagram, in hexadecimal. As a VXLAN header, they belong to no network.
 */
const HEADER = "0".repeat(16);

/** After the header, a datagram has the token, the sender's index and the target's address. */
const SENDER_OFFSET = 12;
const ADDRESS_OFFSET = 14;
const DATAGRAM_BYTES = 18;

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
/** The datagrams that have arrived, each as `SENDER ADDRESS PORT`. */
const arrived = new Set<string>();

void main().then(() => process.exit(0));

async function main(): Promise<void> {
  const test = await nextLine<Listen>();
  const addresses = Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
    all
      .filter(({ family, internal }) => family === "IPv4" && !internal)
      .map(({ address }) => ({ name, address })),
  );
  const inUse = await listen(test);
  const readCounters =
    test.memberAddress === undefined ? undefined : count(test, test.memberAddress);
  console.log(JSON.stringify({ addresses, inUse } satisfies Listening));
  const targets = await nextLine<Send>();
  const [connected] = await Promise.all([
    Promise.all(targets.map((target) => canConnect(test, target))),
    sendDatagrams(test, targets),
  ]);
  console.log(JSON.stringify(connected));
  await nextLine();
  readCounters?.();
  await new Promise((resolve) =>
    process.stdout.write(`${JSON.stringify([...arrived])}\n`, resolve),
  );
}

async function nextLine<T>(): Promise<T> {
  const next = await lines.next();
  return next.done === true ? process.exit(0) : (JSON.parse(next.value) as T);
}

async function listen(test: Listen): Promise<string[]> {
  const server = createServer((socket) =>
    socket.on("error", () => undefined).end(greeting(test, test.index)),
  );
  const listeners: [string, EventEmitter][] = [
    [`${test.tcpPort}/tcp`, server.listen(test.tcpPort, "0.0.0.0")],
  ];
  for (const port of test.memberAddress === undefined ? test.udpPorts : []) {
    const socket = createSocket("udp4").on("message", (datagram) => {
      if (
        datagram.length !== DATAGRAM_BYTES ||
        !datagram.toString("hex").startsWith(HEADER + test.token)
      )
        return;
      const sender = datagram.readUInt16BE(SENDER_OFFSET);
      const address = datagram.subarray(ADDRESS_OFFSET).join(".");
      arrived.add(`${sender} ${address} ${port}/udp`);
    });
    listeners.push([`${port}/udp`, socket.bind(port)]);
  }
  const failed = listeners.map(([port, listener]) =>
    once(listener, "listening").then(
      () => [],
      () => [port],
    ),
  );
  return (await Promise.all(failed)).flat();
}

/** @returns a function that adds what was counted to `arrived` */
function count({ hosts, token, udpPorts }: Listen, address: string): () => void {
  const table = `inet skep_check_${token}`;
  const nft = (command: string): string => execFileSync("nft", [command], { encoding: "utf8" });
  const rules = udpPorts.flatMap((port) =>
    Array.from({ length: hosts }, (_, from) => {
      // The offsets count bits from the start of the UDP header, and select the token and the sender.
      const match = `udp dport ${port} @th,128,32 0x${token} @th,160,16 ${from}`;
      return `${match} counter drop comment "${from} ${address} ${port}/udp";`;
    }),
  );
  nft(
    `table ${table} { chain input { type filter hook input priority 1000; ${rules.join(" ")} }; }`,
  );
  process.on("exit", () => nft(`delete table ${table}`));
  return () => {
    const counted = nft(`list table ${table}`).matchAll(/packets [1-9].* comment "(.*)"/g);
    for (const [, path = ""] of counted) arrived.add(path);
  };
}

/** Another machine may have the same private address, so the answer names the host. */
function greeting({ token }: Listen, index: number): string {
  return `${token} ${index}`;
}

function canConnect(test: Listen, { address, isMember, to }: Send[number]): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port: test.tcpPort, timeout: CONNECT_LIMIT_MS });
    const end = (isReached: boolean): void => {
      resolve(isReached);
      socket.destroy();
    };
    if (isMember) socket.on("connect", () => end(true));
    socket.on("data", (data) => end(data.toString() === greeting(test, to)));
    for (const event of ["timeout", "error", "close"]) socket.on(event, () => end(false));
  });
}

async function sendDatagrams({ index, token, udpPorts }: Listen, targets: Send): Promise<void> {
  const socket = createSocket("udp4");
  const start = Buffer.from(HEADER + token + index.toString(16).padStart(4, "0"), "hex");
  for (let round = 0; round < DATAGRAMS; round++) {
    for (const { address } of targets) {
      const datagram = Buffer.concat([start, Buffer.from(address.split(".").map(Number))]);
      // A datagram that this host refuses to send does not arrive, which is the result.
      for (const port of udpPorts) socket.send(datagram, port, address, () => undefined);
    }
    await sleep(DATAGRAM_PERIOD_MS);
  }
}
