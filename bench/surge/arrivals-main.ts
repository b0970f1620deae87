/**
 * Sends requests at random times, whether or not the earlier ones have been answered, as independent visitors do.
 * Each line of the input sets the requests per second. At the end of the input it prints all requests as JSON.
 */
import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext } from "node:tls";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Visit } from "../../test/routes/clients.js";

const LIMIT_MS = 60 * SECOND_MS;

const [name = "", rootFile = "", ...routers] = process.argv.slice(2);
const secureContext = createSecureContext({ ca: readFileSync(rootFile) });
const agent = new Agent({ keepAlive: true, secureContext, servername: name });
const visits: Promise<Visit>[] = [];
const load = { perSecond: 0, hasEnded: false };

createInterface(process.stdin)
  .on("line", (line) => (load.perSecond = Number(line)))
  .on("close", () => (load.hasEnded = true));
console.log("started");

for (let dueMs = Date.now(); !load.hasEnded;) {
  if (load.perSecond > 0) visits.push(visit(routers[visits.length % routers.length] ?? ""));
  // The pauses of a Poisson process.
  dueMs += (-Math.log(1 - Math.random()) * SECOND_MS) / (load.perSecond || SECOND_MS);
  if (dueMs > Date.now()) await sleep(dueMs - Date.now());
}
console.log(JSON.stringify(await Promise.all(visits)));
agent.destroy();

/** It is a POST, which no router may repeat. */
function visit(host: string): Promise<Visit> {
  const atMs = Date.now();
  return new Promise((resolve) => {
    const end = (outcome: string): void => resolve({ atMs, tookMs: Date.now() - atMs, outcome });
    const signal = AbortSignal.timeout(LIMIT_MS);
    request({ agent, host, method: "POST", headers: { host: name }, signal }, (response) => {
      response.on("error", () => end("interrupted"));
      response.on("end", () => end(String(response.statusCode))).resume();
    })
      .on("error", (error: NodeJS.ErrnoException) => end(error.code ?? error.message))
      .end("order");
  });
}
