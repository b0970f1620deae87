/**
 * A client that knows only the name of a site, and opens a new connection for each request.
 *
 * Usage: `visitor-main NAME ROOT-FILE`. It prints a line after its first visit, and all visits when its
 * input ends.
 */
import { readFileSync } from "node:fs";
import { get } from "node:https";

import { systemClock } from "../../shared/ports/system-clock.js";
import type { Visit } from "./clients.js";

const PERIOD_MS = 100;
const LIMIT_MS = 15_000;
const [host = "", rootFile = ""] = process.argv.slice(2);
const ca = readFileSync(rootFile);

async function visit(): Promise<Visit> {
  const atMs = systemClock.wallMs();
  const outcome = await new Promise<string>((resolve) => {
    let isConnected = false;
    get({ host, ca, agent: false, signal: AbortSignal.timeout(LIMIT_MS) })
      .on("socket", (socket) => socket.once("connect", () => (isConnected = true)))
      .on("response", (response) => resolve(String(response.resume().statusCode)))
      .on("error", ({ code, message }: NodeJS.ErrnoException) =>
        resolve(isConnected ? "interrupted" : (code ?? message)),
      );
  });
  return { atMs, tookMs: systemClock.wallMs() - atMs, outcome };
}

const visits = [visit()];
await visits[0];
console.log("started");
process.stdin.resume();
while (!process.stdin.readableEnded) {
  await systemClock.sleep(PERIOD_MS, new AbortController().signal);
  visits.push(visit());
}
process.stdout.write(`${JSON.stringify(await Promise.all(visits))}\n`, () => process.exit(0));
