/** Connection errors caused by the programs that may be listening at an address. */
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";

import { afterEach, beforeAll, describe, expect, test } from "vitest";

import { type TestCluster, testCluster } from "../../test/identities.js";
import { silentLogger } from "../ports/logger.js";
import { systemClock } from "../ports/system-clock.js";
import { GET_ROOT } from "./ca-rpc.js";
import type { ClientTrust } from "./credentials.js";
import { describeConnectionError } from "./describe-connection-error.js";
import { RpcClient } from "./rpc-client.js";
import { RpcServer } from "./rpc-server.js";
import type { IdentitySource } from "./tls-identity.js";

const HOUR_MS = 3_600_000;
const UNVERIFIED: ClientTrust = { kind: "unverified" };
const closers: (() => void)[] = [];
let ours: TestCluster;

beforeAll(async () => {
  ours = await testCluster();
});

afterEach(() => {
  for (const close of closers.splice(0)) close();
});

async function listening(server: Server): Promise<string> {
  server.on("connection", (socket: Socket) => closers.push(() => socket.destroy()));
  closers.push(() => server.close());
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** @returns the error message without the address */
async function connectionError(address: string, trust: ClientTrust): Promise<string> {
  const client = new RpcClient({ address, trust, clock: systemClock });
  closers.push(() => client.close());
  const error: unknown = await client.call(GET_ROOT, {}).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toMatchObject({ name: "RemoteError", code: "unavailable" });
  const { message } = error as Error;
  expect(message.startsWith(`${address}: `)).toBe(true);
  return message.slice(address.length + 2);
}

test.each<[string, () => Server | undefined, string]>([
  ["nothing", () => undefined, "connection refused: nothing is listening on this port"],
  [
    "a web server",
    () => createHttpServer((_request, response) => response.end("hello")),
    "not a manager: it does not support TLS 1.3",
  ],
  [
    "an SSH server",
    () => createServer((socket) => socket.write("SSH-2.0-OpenSSH_9.2\r\n")),
    "not a manager: it does not support TLS 1.3",
  ],
  [
    "a server that closes the connection",
    () => createServer((socket) => socket.destroy()),
    "it closed the connection immediately, as a host does that is not a manager",
  ],
])("%s", async (_, make, expected) => {
  const server = make();
  const address = server === undefined ? "127.0.0.1:1" : await listening(server);
  expect(await connectionError(address, UNVERIFIED)).toBe(expected);
});

test.each([
  ["of an older TLS", { maxVersion: "TLSv1.2" }, "not a manager: it does not support TLS 1.3"],
  ["of something else", {}, "not a manager: it does not support gRPC"],
] as const)("a TLS server %s", async (_, options, expected) => {
  const { certificatePem: cert, keyPem: key } = (await ours.certify("worker")).identity.current;
  const server = createTlsServer({ cert, key, ...options }, (socket) => {
    socket.on("error", () => undefined);
    socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  expect(await connectionError(await listening(server), UNVERIFIED)).toBe(expected);
});

describe("a manager whose certificate", () => {
  async function errorWith(identity: IdentitySource): Promise<string> {
    const server = new RpcServer({ identity, clock: systemClock, logger: silentLogger });
    closers.push(() => server.close());
    const port = await server.listen({ host: "127.0.0.1", port: 0 });
    const worker = await ours.certify("worker");
    return await connectionError(`127.0.0.1:${port}`, {
      kind: "member",
      identity: worker.identity,
    });
  }

  test("is not valid yet or has expired is reported with a hint to check the clocks", async () => {
    const nowMs = systemClock.wallMs();
    const future = await ours.certify("manager", { issuedAtMs: nowMs + 3 * HOUR_MS });
    expect(await errorWith(future.identity)).toBe(
      "its certificate is not valid yet: check the clocks of both hosts",
    );
    const past = { issuedAtMs: nowMs - 9 * HOUR_MS, lifeMs: HOUR_MS };
    expect(await errorWith((await ours.certify("manager", past)).identity)).toBe(
      "its certificate has expired: check the clocks of both hosts",
    );
  });

  test("belongs to another swarm, or to a worker, is rejected", async () => {
    const other = await testCluster();
    expect(await errorWith((await other.certify("manager")).identity)).toBe(
      "its certificate was not issued by this swarm",
    );
    const { clusterId } = ours;
    expect(await errorWith((await ours.certify("worker")).identity)).toBe(
      `the server is a worker of cluster ${clusterId}, not a manager of ${clusterId}`,
    );
  });
});

test("an unknown error is returned unchanged", () => {
  expect(describeConnectionError("the moon is full")).toBe("the moon is full");
});
