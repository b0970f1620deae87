/**
 * Runs on each host while the ports between them are tested. It is sent to hosts as one file, so it
 * uses no library. It answers each line of its input with a line of JSON:
 *
 * 1. `Listen`: it opens the ports, and reports the host's addresses.
 * 2. `Send`: it connects and sends datagrams to the other hosts, and reports the connections.
 * 3. Any line: it reports the datagrams that have arrived.
 *
 * The UDP ports of a member of a cluster are in use. There a temporary table of nftables counts the
 * datagrams, after the host's firewall has seen them. It also counts the probes of ESP, which the
 * member's real traffic could push out of a socket's buffer.
 */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { type EventEmitter, once } from "node:events";
import { connect, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { type EspSocket, IPPROTO_ESP, openEspSocket } from "./esp-socket.js";

export interface Listen {
  /** Eight hexadecimal digits, which tell this test from others. */
  readonly token: string;
  readonly index: number;
  readonly hosts: number;
  readonly tcpPort: number;
  readonly udpPorts: readonly number[];
  /** The host's address in its cluster, if it is in one. */
  readonly memberAddress: string | undefined;
  /** The folder of the host's bundle, if ESP is to be tested. */
  readonly espBundle: string | undefined;
}

export interface Listening {
  readonly addresses: readonly { readonly name: string; readonly address: string }[];
  /** The ports that other programs have, such as `2377/tcp`. */
  readonly inUse: readonly string[];
  readonly testsEsp: boolean;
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
/**
 * An SPI and a sequence number precede the datagram in a probe of ESP. They are as long as a UDP header, so
 * the same offsets apply.
 */
const ESP_HEADER = Buffer.from("736b657000000001", "hex");

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
/** The datagrams that have arrived, each as `SENDER ADDRESS PORT`, where the port may be `esp`. */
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
  const esp = test.espBundle === undefined ? undefined : openEspSocket(test.espBundle);
  const readCounters =
    test.memberAddress === undefined ? undefined : count(test, test.memberAddress);
  console.log(
    JSON.stringify({ addresses, inUse, testsEsp: esp !== undefined } satisfies Listening),
  );
  const targets = await nextLine<Send>();
  const [connected] = await Promise.all([
    Promise.all(targets.map((target) => canConnect(test, target))),
    sendDatagrams(test, targets, esp),
  ]);
  console.log(JSON.stringify(connected));
  await nextLine();
  if (readCounters !== undefined) readCounters();
  else
    for (const packet of esp?.drain() ?? [])
      record(test, packet.subarray(ESP_HEADER.length), "esp");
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
    const socket = createSocket("udp4").on("message", (datagram) =>
      record(test, datagram, `${port}/udp`),
    );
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

function record({ token }: Listen, datagram: Buffer, port: string): void {
  if (datagram.length !== DATAGRAM_BYTES || !datagram.toString("hex").startsWith(HEADER + token))
    return;
  const sender = datagram.readUInt16BE(SENDER_OFFSET);
  const address = datagram.subarray(ADDRESS_OFFSET).join(".");
  arrived.add(`${sender} ${address} ${port}`);
}

/** @returns a function that adds what was counted to `arrived` */
function count({ espBundle, hosts, token, udpPorts }: Listen, address: string): () => void {
  const table = `inet skep_check_${token}`;
  const nft = (command: string): string => execFileSync("nft", [command], { encoding: "utf8" });
  const selectors = new Map(udpPorts.map((port) => [`${port}/udp`, `udp dport ${port}`]));
  if (espBundle !== undefined) selectors.set("esp", `meta l4proto ${IPPROTO_ESP}`);
  const rules = [...selectors].flatMap(([port, selector]) =>
    Array.from({ length: hosts }, (_, from) => {
      // The offsets count bits from the start of the UDP header, and select the token and the sender.
      const match = `${selector} @th,128,32 0x${token} @th,160,16 ${from}`;
      return `${match} counter drop comment "${from} ${address} ${port}";`;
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

async function sendDatagrams(
  { index, token, udpPorts }: Listen,
  targets: Send,
  esp: EspSocket | undefined,
): Promise<void> {
  const socket = createSocket("udp4");
  const start = Buffer.from(HEADER + token + index.toString(16).padStart(4, "0"), "hex");
  for (let round = 0; round < DATAGRAMS; round++) {
    for (const { address } of targets) {
      const datagram = Buffer.concat([start, Buffer.from(address.split(".").map(Number))]);
      // A datagram that this host refuses to send does not arrive, which is the result.
      for (const port of udpPorts) socket.send(datagram, port, address, () => undefined);
      esp?.send(Buffer.concat([ESP_HEADER, datagram]), address);
    }
    await sleep(DATAGRAM_PERIOD_MS);
  }
}
