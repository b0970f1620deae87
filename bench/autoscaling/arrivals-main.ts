/**
 * Sends requests at random times, whether or not the earlier ones have been answered, as independent visitors do.
 * Each line of the input sets the requests per second. At the end of the input it prints all requests as JSON.
 */
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, connect } from "node:http2";
import { createInterface } from "node:readline";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Visit } from "../../test/routes/clients.js";

const LIMIT_MS = 60 * SECOND_MS;
/**
 * The clients share their CPUs with the hosts, so they use HTTP/2 instead of a handshake for each request that
 * waits. A connection has at most 250 requests at a time.
 */
const CONNECTIONS_PER_ROUTER = 8;

const [name = "", rootFile = "", ...routers] = process.argv.slice(2);
const ca = readFileSync(rootFile);
const sessions = routers.flatMap((router) =>
  Array.from({ length: CONNECTIONS_PER_ROUTER }, () =>
    connect(`https://${router}`, { ca, servername: name }),
  ),
);
const visits: Promise<Visit>[] = [];
const load = { perSecond: 1, hasEnded: false };

createInterface(process.stdin)
  .on("line", (line) => (load.perSecond = Number(line)))
  .on("close", () => (load.hasEnded = true));
console.log("started");

for (let dueMs = Date.now(); !load.hasEnded;) {
  const session = sessions[Math.floor(Math.random() * sessions.length)];
  if (session !== undefined) visits.push(visit(session, dueMs));
  // The pauses of a Poisson process.
  dueMs += (-Math.log(1 - Math.random()) * SECOND_MS) / load.perSecond;
  await (dueMs > Date.now() ? sleep(dueMs - Date.now()) : setImmediate());
}
console.log(JSON.stringify(await Promise.all(visits)));
for (const session of sessions) session.destroy();

/**
 * It is a POST, which no router may repeat.
 * @param atMs when it was due, so that a delay of this program counts too
 */
function visit(session: ClientHttp2Session, atMs: number): Promise<Visit> {
  return new Promise((resolve) => {
    const end = (outcome: string): void => resolve({ atMs, tookMs: Date.now() - atMs, outcome });
    const headers = { ":method": "POST", ":authority": name };
    let status = "interrupted";
    session
      .request(headers, { signal: AbortSignal.timeout(LIMIT_MS) })
      .on("response", (response) => (status = String(response[":status"])))
      .on("error", (error: NodeJS.ErrnoException) => end(error.code ?? error.message))
      .on("close", () => end(status))
      .resume()
      .end("order");
  });
}
