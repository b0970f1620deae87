import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket as Connection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as packets from "dns-packet";
import { afterEach, beforeEach, expect, test } from "vitest";

import { patientClock } from "../../../test/setup/patient-clock.js";
import { expectLatency } from "../../../test/setup/tier.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import type { DnsState } from "./core/dns-state.js";
import { LengthPrefixed, withLength } from "./dns-forward.js";
import { DnsServer } from "./dns-server.js";

/** All of 127.0.0.0/8 is local, so that gateway, client and resolver have an address each. */
const GATEWAY = "127.0.77.1";
const CLIENT = "127.0.77.5";
const RESOLVER = "127.0.77.53";
const FIRST_RESOLVER = "127.0.77.52";

let folder = "";
let port = 0;
let server: DnsServer;
let resolver = createSocket("udp4");

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "skep-dns-"));
  writeFileSync(join(folder, "resolv.conf"), `search lan\nnameserver ${RESOLVER}\n`);
  port = await freePort();
  resolver = createSocket("udp4");
  resolver.bind(port, RESOLVER);
  await once(resolver, "listening");
  server = new DnsServer({
    port,
    resolverPort: port,
    hostResolversPath: join(folder, "resolv.conf"),
    clock: patientClock,
  });
});

afterEach(() => {
  server.close();
  resolver.close();
  rmSync(folder, { recursive: true });
});

async function freePort(): Promise<number> {
  const socket = createSocket("udp4");
  socket.bind(0, GATEWAY);
  await once(socket, "listening");
  const free = socket.address().port;
  socket.close();
  return free;
}

function stateOf(
  names: DnsState["networks"][number]["names"],
  namespace: "programmed" | "bare" = "programmed",
): DnsState {
  return {
    listen: [GATEWAY],
    networks: [{ networkId: "n", name: "net", names, pointers: [["10.0.0.2", "web.net"]] }],
    clients: [
      { addresses: [CLIENT], networkIds: ["n"], namespace, resolvers: [], fallback: "host" },
    ],
  };
}

function question(
  name: string,
  type: packets.RecordType = "A",
  additionals: packets.Answer[] = [],
): Buffer {
  const flags = packets.RECURSION_DESIRED;
  return packets.encode({ type: "query", id: 7, flags, questions: [{ name, type }], additionals });
}

/** Repeats the query until there is an answer, because the server may not be listening yet. */
async function ask(
  name: string,
  type: packets.RecordType = "A",
  additionals: packets.Answer[] = [],
): Promise<packets.DecodedPacket> {
  const socket = createSocket("udp4");
  socket.bind(0, CLIENT);
  const send = (): void => socket.send(question(name, type, additionals), port, GATEWAY);
  const again = setInterval(send, 200);
  send();
  const [answer] = (await once(socket, "message")) as [Buffer];
  clearInterval(again);
  socket.close();
  return packets.decode(answer);
}

async function askOverTcp(name: string): Promise<packets.DecodedPacket> {
  const socket = connect({ port, host: GATEWAY, localAddress: CLIENT });
  const answer = new Promise<Buffer>((resolve) => {
    const messages = new LengthPrefixed(resolve);
    socket.on("data", (chunk: Buffer) => messages.push(chunk));
  });
  socket.write(withLength(question(name)));
  const packet = packets.decode(await answer);
  socket.destroy();
  return packet;
}

function dataOf({ answers = [] }: packets.DecodedPacket): unknown[] {
  return answers.map((answer) => ("data" in answer ? answer.data : undefined));
}

test("answers have a TTL of 0", async () => {
  server.update(stateOf([["web", ["10.0.0.2"]]]));
  const { answers, rcode } = (await ask("web")) as packets.DecodedPacket & { rcode: string };
  expect(answers).toMatchObject([{ name: "web", type: "A", ttl: 0, data: "10.0.0.2" }]);
  expect(rcode).toBe("NOERROR");
  expect(dataOf(await ask("2.0.0.10.in-addr.arpa", "PTR"))).toEqual(["web.net"]);
  const ipv6 = (await ask("web", "AAAA")) as packets.DecodedPacket & { rcode: string };
  expect([ipv6.rcode, ipv6.answers]).toEqual(["NOERROR", []]);
});

test("answers use the latest state", async () => {
  server.update(stateOf([["web", ["10.0.0.2"]]]));
  expect(dataOf(await ask("web"))).toEqual(["10.0.0.2"]);
  server.update(stateOf([["web", ["10.0.0.3"]]]));
  expect(dataOf(await ask("web"))).toEqual(["10.0.0.3"]);
});

const addressesOf = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => `10.0.1.${i}`);

test("thirty addresses fit into 512 bytes", async () => {
  const [thirty, name] = [addressesOf(30), "tasks.frontend"];
  server.update(stateOf([[name, thirty]]));
  const whole = await ask(name);
  expect([whole.flag_tc, dataOf(whole).sort()]).toEqual([false, thirty.sort()]);
});

test("a UDP answer that is too large is truncated, and complete over TCP", async () => {
  const many = addressesOf(200);
  server.update(stateOf([["many", many]]));
  const part = await ask("many");
  expect([part.flag_tc, dataOf(part).length]).toEqual([true, 30]);
  expect(many).toEqual(expect.arrayContaining(dataOf(part)));
  expect(dataOf(await askOverTcp("many"))).toHaveLength(200);
});

test.each([
  [100, 29],
  [1_232, 74],
  [4_096, 74],
])(
  "a client with a UDP payload size of %i receives at most %i addresses",
  async (udpPayloadSize, count) => {
    server.update(stateOf([["many", addressesOf(200)]]));
    const answer = await ask("many", "A", [
      {
        type: "OPT",
        name: ".",
        udpPayloadSize,
        extendedRcode: 0,
        ednsVersion: 0,
        flags: 0,
        flag_do: false,
        options: [],
      },
    ]);
    expect(dataOf(answer)).toHaveLength(count);
    expect(answer.additionals).toMatchObject([{ type: "OPT", udpPayloadSize: 1_232 }]);
  },
);

test("AAAA queries return IPv6 addresses", async () => {
  server.update(stateOf([["web", ["10.0.0.2", "fd00::2"]]]));
  expect(dataOf(await ask("web", "AAAA"))).toEqual(["fd00::2"]);
  expect(dataOf(await ask("web", "A"))).toEqual(["10.0.0.2"]);
});

test("a query is held until the client's namespace is programmed", async () => {
  server.update(stateOf([["web", ["10.0.0.2"]]], "bare"));
  const asked = ask("web");
  setTimeout(() => server.update(stateOf([["web", ["10.0.0.3"]]])), 300);
  expect(dataOf(await asked)).toEqual(["10.0.0.3"]);
});

/** Lets a resolver answer every query with this address, or with a response code. */
function answerWith(socket: Socket, data: string, rcode = 0): void {
  socket.on("message", (message, from) => {
    const { id, questions } = packets.decode(message);
    const [{ name } = { name: "" }] = questions ?? [];
    const answers: packets.Answer[] = rcode === 0 ? [{ name, type: "A", ttl: 60, data }] : [];
    const packet = packets.encode({
      ...{ type: "response", id: id ?? 0, flags: rcode },
      ...{ questions, answers },
    });
    socket.send(packet, from.port, from.address);
  });
}

test("external names are forwarded to the host's resolvers", async () => {
  answerWith(resolver, "192.0.2.7");
  server.update(stateOf([]));
  expect((await ask("example.org")).answers).toMatchObject([{ ttl: 60, data: "192.0.2.7" }]);
});

test.each([
  ["is silent", undefined],
  ["answers SERVFAIL", 2],
  ["answers REFUSED", 5],
])(
  "a resolver that %s does not keep clients with a timeout of one second from the next",
  async (_what, rcode) => {
    const first = createSocket("udp4");
    first.bind(port, FIRST_RESOLVER);
    await once(first, "listening");
    if (rcode !== undefined) answerWith(first, "", rcode);
    answerWith(resolver, "192.0.2.7");
    const lines = [FIRST_RESOLVER, RESOLVER].map((address) => `nameserver ${address}\n`);
    writeFileSync(join(folder, "resolv.conf"), lines.join(""));
    server.update(stateOf([["web", ["10.0.0.2"]]]));
    await ask("web"); // the server listens
    const askedMs = performance.now();
    expect(dataOf(await ask("example.org"))).toEqual(["192.0.2.7"]);
    expectLatency(performance.now() - askedMs, 1_000);
    first.close();
  },
);

test("an unreachable resolver fails the query at once", async () => {
  writeFileSync(join(folder, "resolv.conf"), "nameserver 127.0.77.99\n");
  server.update(stateOf([]));
  const answer = (await ask("example.org")) as packets.DecodedPacket & { rcode: string };
  expect(answer.rcode).toBe("SERVFAIL");
});

test("a resolver without a route neither fails the query nor ends the server", async () => {
  answerWith(resolver, "192.0.2.7");
  // The kernel refuses a link-local address without its interface.
  writeFileSync(join(folder, "resolv.conf"), `nameserver fe80::1\nnameserver ${RESOLVER}\n`);
  server.update(stateOf([]));
  expect(dataOf(await ask("example.org"))).toEqual(["192.0.2.7"]);
});

test("invalid messages are ignored", async () => {
  server.update(stateOf([["web", ["10.0.0.2"]]]));
  const socket = createSocket("udp4");
  for (const invalid of [
    Buffer.alloc(0),
    Buffer.from("?"),
    Buffer.alloc(12, 0xff),
    Buffer.alloc(600, 1),
  ]) {
    socket.send(invalid, port, GATEWAY);
  }
  expect(dataOf(await ask("web"))).toEqual(["10.0.0.2"]);
  socket.close();
});

/** A client that sends queries on one connection. */
async function connectAs(localAddress: string): Promise<Connection> {
  const socket = connect({ port, host: GATEWAY, localAddress });
  socket.on("error", () => undefined).on("data", () => undefined);
  await once(socket, "connect");
  return socket;
}

test("a client with many open queries leaves room for others", async () => {
  const forwarded = new Set<string>();
  resolver.on("message", (query) => {
    forwarded.add(packets.decode(query).questions?.[0]?.name ?? "");
  });
  server.update(stateOf([["web", ["10.0.0.2"]]]));
  await ask("web"); // the server listens
  const socket = createSocket("udp4");
  socket.bind(0, CLIENT);
  for (let i = 0; i < 600; i++) {
    socket.send(question(`${i}.example.org`), port, GATEWAY);
    // The kernel keeps some hundred messages.
    if (i % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await waitFor(() => expect(forwarded.size).toBeGreaterThan(400));
  // Resolvers repeat the others.
  expect(forwarded.size).toBeLessThanOrEqual(500);
  socket.close();
});

test("a client gets a limited number of connections, and a new one once others have ended", async () => {
  server.update(stateOf([["web", ["10.0.0.2"]]]));
  await ask("web"); // the server listens
  const sockets = await Promise.all(Array.from({ length: 32 }, () => connectAs(CLIENT)));
  const refused = await connectAs(CLIENT);
  await waitFor(() => expect(refused.destroyed).toBe(true));
  for (const socket of sockets) socket.destroy();
  await waitFor(async () => {
    const socket = await connectAs(CLIENT);
    socket.write(withLength(question("web")));
    await new Promise((resolve) => socket.once("data", resolve).once("close", resolve));
    socket.destroy();
    expect(socket.bytesRead).toBeGreaterThan(0);
  });
});

test("a client that does not read its answers is disconnected", async () => {
  const addresses = Array.from({ length: 2_000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`);
  server.update(stateOf([["web", addresses]]));
  await ask("web"); // the server listens
  const socket = (await connectAs(CLIENT)).pause();
  // Each answer has 32 KB.
  const queries = Buffer.concat(Array.from({ length: 50 }, () => withLength(question("web"))));
  await waitFor(() => {
    socket.write(queries);
    expect(socket.destroyed).toBe(true);
  });
});

test("messages arrive whole, however they are split", () => {
  const received: string[] = [];
  const messages = new LengthPrefixed((message) => void received.push(message.toString()));
  const texts = ["", "a", "b".repeat(300), "c".repeat(65_535), "d"];
  const stream = Buffer.concat(texts.map((text) => withLength(Buffer.from(text))));
  for (const partBytes of [1, 7, 1_000, stream.length]) {
    for (let at = 0; at < stream.length; at += partBytes)
      messages.push(stream.subarray(at, at + partBytes));
    expect(received.splice(0)).toEqual(texts);
  }
});
