/**
 * Clients of a route, in a host of a laboratory. For each router, they hold a WebSocket and send POST
 * requests at a steady rate: over HTTP/2, on a new connection each, on one kept connection, and on a pool.
 * A request is sent again, and counted as repeated, only where browsers do so: if HTTP/2 has refused it
 * unread (RFC 9113, 8.7), and if an idle connection of the pool was closed just then (RFC 9112, 9.5).
 *
 * Usage: `clients-main [--path PATH] [--source ADDRESS]… [--slow] NAME ROOT-FILE ADDRESS…`.
 * With `--slow`, further clients pause between the handshake and the request, as a slow link makes them do.
 * It prints a line once all have had an answer, and a
 * `ClientsResult` when its input ends.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { Agent, request } from "node:https";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { parseArgs } from "node:util";

import { systemClock } from "../../shared/ports/system-clock.js";
import type { ClientsResult, Failure } from "./clients.js";

const PERIOD_MS = 100;
const SLOW_LINK_MS = 500;
const LIMIT_MS = 15_000;
const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    path: { type: "string" },
    source: { type: "string", multiple: true },
    slow: { type: "boolean" },
  },
});
const { path = "/", slow: hasSlowClients = false, source: sources = [] } = values;
const [name = "", rootFile = "", ...addresses] = positionals;
const tls = { servername: name, ca: readFileSync(rootFile), port: 443 };

interface Ends {
  readonly host: string;
  readonly localAddress: string | undefined;
}

type Send = () => Promise<readonly [status: number, body: string]>;

class ReusedConnectionError extends Error {}

let repeated = 0;

function overHttp1(ends: Ends, agent: Agent | false, pauseMs = 0): Send {
  return () =>
    new Promise((resolve, reject) => {
      const signal = AbortSignal.timeout(LIMIT_MS);
      const sent = request(
        { ...tls, ...ends, path, agent, signal, method: "POST", headers: { host: name } },
        (response) => {
          text(response).then((body) => resolve([response.statusCode ?? 0, body]), reject);
        },
      );
      if (pauseMs === 0) sent.end("order");
      else
        sent.on("socket", (socket) =>
          socket.once("secureConnect", () => systemClock.after(pauseMs, () => sent.end("order"))),
        );
      sent.on("error", (error: NodeJS.ErrnoException) => {
        const isClosed = sent.reusedSocket && ["ECONNRESET", "EPIPE"].includes(error.code ?? "");
        reject(isClosed ? new ReusedConnectionError(error.message) : error);
      });
    });
}

function overPool(ends: Ends): Send {
  const attempt = overHttp1(ends, new Agent({ keepAlive: true }));
  const send: Send = () =>
    attempt().catch((error: unknown) => {
      if (!(error instanceof ReusedConnectionError)) throw error;
      repeated++;
      return send();
    });
  return send;
}

function overHttp2(ends: Ends): Send {
  let session: ClientHttp2Session | undefined;
  const createConnection = (): Duplex => connect({ ...tls, ...ends, ALPNProtocols: ["h2"] });
  const send: Send = async () => {
    if (session === undefined || session.closed || session.destroyed)
      session = connectHttp2(`https://${name}`, { createConnection }).on("error", () => undefined);
    const stream = session.request(
      { ":method": "POST", ":path": path },
      { signal: AbortSignal.timeout(LIMIT_MS) },
    );
    try {
      const [headers] = (await once(stream.end("order"), "response")) as [{ ":status": number }];
      return [headers[":status"], await text(stream)];
    } catch (error) {
      if (!String(error).includes("REFUSED_STREAM")) throw error;
      repeated++;
      return await send();
    }
  };
  return send;
}

async function openWebSocket(host: string): Promise<Duplex> {
  const headers = { host: name, connection: "Upgrade", upgrade: "websocket" };
  const upgrade = request({ ...tls, host, headers, agent: false }).end();
  const [, socket] = (await once(upgrade, "upgrade")) as [unknown, Duplex];
  return socket.on("error", () => undefined);
}

function echoes(socket: Duplex): Promise<boolean> {
  return new Promise((resolve) => {
    socket.on("data", (data) => resolve(String(data) === "ping")).on("close", () => resolve(false));
    if (socket.destroyed) resolve(false);
    else socket.write("ping");
    systemClock.after(LIMIT_MS, () => resolve(false));
  });
}

const senders = addresses.flatMap((host) => [
  { kind: "HTTP/2", send: overHttp2({ host, localAddress: sources[0] }) },
  {
    kind: "kept connection",
    send: overHttp1(
      { host, localAddress: sources[1] },
      new Agent({ keepAlive: true, maxSockets: 1 }),
    ),
  },
  { kind: "pool", send: overPool({ host, localAddress: sources[2] }) },
  { kind: "new connection", send: overHttp1({ host, localAddress: sources[3] }, false) },
]);
if (hasSlowClients)
  for (const host of addresses)
    senders.push({
      kind: "slow link",
      send: overHttp1({ host, localAddress: sources[3] }, false, SLOW_LINK_MS),
    });
const failures: Failure[] = [];
const versions: Record<string, number> = {};
const rounds: Promise<unknown>[] = [];
let slowestMs = 0;

async function sendOne({ kind, send }: (typeof senders)[number]): Promise<void> {
  const beganMs = systemClock.nowMs();
  const [status, body] = await send().catch((error: unknown) => [0, String(error)] as const);
  slowestMs = Math.max(slowestMs, systemClock.nowMs() - beganMs);
  const [, version] = /^\{"version":"([^"]*)"/.exec(body) ?? [];
  if (status === 200 && version !== undefined) versions[version] = (versions[version] ?? 0) + 1;
  else failures.push({ atMs: systemClock.wallMs(), what: `${kind}: ${status} ${body}` });
}

const sockets = await Promise.all(addresses.map(openWebSocket));
await Promise.all(senders.map(sendOne));
console.log("started");
const ended = new AbortController();
process.stdin.resume().on("end", () => ended.abort());
while (!ended.signal.aborted) {
  rounds.push(Promise.all(senders.map(sendOne)));
  await systemClock.sleep(PERIOD_MS, new AbortController().signal);
}
await Promise.all(rounds);
const openSockets = (await Promise.all(sockets.map(echoes))).filter(Boolean).length;
const sent = (rounds.length + 1) * senders.length;
const result: ClientsResult = { sent, repeated, failures, versions, slowestMs, openSockets };
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0));
