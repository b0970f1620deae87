// Real calls, so that a release of grpc-js without the private fields fails. The client is plain HTTP/2,
// which shows settings and pings.
import { once } from "node:events";
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";

import {
  type sendUnaryData,
  Server,
  ServerCredentials,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  status,
} from "@grpc/grpc-js";
import { expect, onTestFinished, test, vi } from "vitest";

import {
  BULK_WINDOW_BYTES,
  enlargeWindow,
  limitMessages,
  pausePings,
  peerCertificateOf,
} from "./flow-control.js";

const PATH = "/test.Echo/Echo";
const LIMIT_BYTES = 100;

/** @returns a connection to a new server */
async function serve(
  onCall: (call: ServerInterceptingCallInterface) => void,
): Promise<ClientHttp2Session> {
  const intercept = (_: unknown, call: ServerInterceptingCallInterface): ServerInterceptingCall => {
    onCall(call);
    return new ServerInterceptingCall(call);
  };
  const server = new Server({ "grpc.keepalive_time_ms": 5, interceptors: [intercept] });
  const same = (bytes: Buffer): Buffer => bytes;
  const answer = (_: unknown, respond: sendUnaryData<Buffer>): void => respond(null, Buffer.of());
  server.register(PATH, answer, same, same, "unary");
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind("127.0.0.1:0", ServerCredentials.createInsecure());
  const session = connect(`http://127.0.0.1:${port}`);
  onTestFinished(() => {
    session.destroy();
    server.forceShutdown();
  });
  return session;
}

/** @returns the status of the call */
async function send(
  session: ClientHttp2Session,
  bytes = 0,
  encoding: "identity" | "gzip" = "identity",
): Promise<number> {
  const message = encoding === "gzip" ? gzipSync(Buffer.alloc(bytes)) : Buffer.alloc(bytes);
  const stream = session.request({
    ...{ ":method": "POST", ":path": PATH },
    ...{ "content-type": "application/grpc", "grpc-encoding": encoding },
  });
  const received: IncomingHttpHeaders = {};
  for (const event of ["response", "trailers"])
    stream.on(event, (headers: IncomingHttpHeaders) => void Object.assign(received, headers));
  const prefix = Buffer.of(Number(encoding === "gzip"), 0, 0, 0, message.length);
  await once(stream.end(Buffer.concat([prefix, message])).resume(), "close");
  return Number(received["grpc-status"]);
}

test("the client gets the larger window", async () => {
  const session = await serve(enlargeWindow);
  await send(session);
  expect(session.remoteSettings.initialWindowSize).toBe(BULK_WINDOW_BYTES);
});

test.each(["identity", "gzip"] as const)("a message in %s is limited", async (encoding) => {
  const session = await serve((call) => limitMessages(call, LIMIT_BYTES));
  expect(await send(session, LIMIT_BYTES, encoding)).toBe(status.OK);
  expect(await send(session, LIMIT_BYTES + 1, encoding)).toBe(status.RESOURCE_EXHAUSTED);
});

test("paused pings are not sent until they are resumed", async () => {
  let resume = (): void => undefined;
  const paused = await serve((call) => (resume = pausePings(call)));
  await send(paused);
  let pings = 0;
  paused.on("ping", () => pings++);
  const other = await serve(() => undefined);
  for (let n = 0; n < 5; n++) await once(other, "ping");
  expect(pings).toBe(0);
  resume();
  await once(paused, "ping");
});

test("the certificate is read once per connection", async () => {
  const reads: number[] = [];
  const session = await serve((call) => {
    const read = vi.spyOn(call, "getAuthContext");
    peerCertificateOf(call);
    reads.push(read.mock.calls.length);
  });
  await send(session);
  await send(session);
  expect(reads).toEqual([1, 0]);
});
