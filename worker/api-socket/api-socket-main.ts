/**
 * Serves Skep's API to the tasks that mount the engine's socket. Containers keep the socket file
 * that they mounted, so it must not be replaced while `skepd` restarts or is upgraded: this process
 * holds it, and forwards connections.
 *
 * Usage: `api-socket-main SOCKET TARGET`: the path to listen on, and the socket of `skepd`. The
 * process exits when its socket is deleted.
 */
import { existsSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";

import { systemClock } from "../../shared/ports/system-clock.js";

/** How long a connection waits for `skepd`. A restart takes a second or two, an upgrade longer. */
const RESTART_LIMIT_MS = 30_000;
const RETRY_MS = 100;
const POLL_PERIOD_MS = 5_000;
/** This is an eighth of what `skepd` accepts, so that tasks cannot keep the host's users out. */
const CONNECTIONS_MAX = 1_024;
const NEVER_ABORTED = new AbortController().signal;

const MESSAGE = JSON.stringify({ message: "skepd does not run on this host" });
const UNAVAILABLE = `HTTP/1.1 503 Service Unavailable\r
Content-Type: application/json\r
Content-Length: ${MESSAGE.length}\r
Connection: close\r
\r
${MESSAGE}`;

/** A client may close its half first, as `docker attach` does at the end of its input. */
const HALF_OPEN = { allowHalfOpen: true };

async function forward(client: Socket, target: string): Promise<void> {
  client.on("error", () => client.destroy());
  const daemon = await connectToDaemon(client, target);
  if (daemon === undefined) {
    client.end(UNAVAILABLE);
    client.resume();
    return;
  }
  daemon.on("error", () => daemon.destroy());
  daemon.on("close", () => client.destroySoon());
  client.on("close", () => daemon.destroy());
  client.pipe(daemon);
  daemon.pipe(client);
}

/** @returns undefined if `skepd` does not come back in time */
async function connectToDaemon(client: Socket, target: string): Promise<Socket | undefined> {
  const untilMs = systemClock.nowMs() + RESTART_LIMIT_MS;
  while (!client.destroyed) {
    const daemon = await tryToConnect(target);
    if (daemon !== undefined || systemClock.nowMs() > untilMs) return daemon;
    await systemClock.sleep(RETRY_MS, NEVER_ABORTED);
  }
  return undefined;
}

function tryToConnect(path: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ path, ...HALF_OPEN });
    socket.once("connect", () => {
      socket.removeAllListeners("error");
      resolve(socket);
    });
    socket.once("error", () => resolve(undefined));
  });
}

async function waitUntilDeleted(file: string): Promise<void> {
  do await systemClock.sleep(POLL_PERIOD_MS, NEVER_ABORTED);
  while (existsSync(file));
}

const [path, target] = process.argv.slice(2);
if (path === undefined || target === undefined) {
  process.stderr.write("usage: api-socket-main SOCKET TARGET\n");
  process.exit(2);
}
const server = createServer(HALF_OPEN, (client) => void forward(client, target));
server.maxConnections = CONNECTIONS_MAX;
server.listen(path);
void waitUntilDeleted(path).then(() => process.exit(0));
