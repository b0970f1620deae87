/**
 * An address at which connections are refused, and at which a test may start a server later.
 *
 * The port lies below the range from which the kernel chooses. A port of that range could go to any
 * other socket of this machine before the server listens, or while it restarts.
 */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:net";

const FIRST_PORT = 21_000;
const PORT_COUNT = 4000;
const ATTEMPTS_MAX = 100;

/** @returns `host:port`, which no other test gets while this process runs */
export async function closedAddress(): Promise<string> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const port = FIRST_PORT + randomInt(PORT_COUNT);
    // Each port has a second port as its lock, which the kernel releases when this process ends.
    const lock = await listenIfFree(port + PORT_COUNT);
    if (lock === undefined) continue;
    lock.unref();
    const probe = await listenIfFree(port);
    if (probe === undefined) continue;
    await once(probe.close(), "close");
    return `127.0.0.1:${port}`;
  }
  throw new Error(`found no free port from ${FIRST_PORT} to ${FIRST_PORT + PORT_COUNT - 1}`);
}

async function listenIfFree(port: number): Promise<Server | undefined> {
  const server = createServer().listen(port, "127.0.0.1");
  try {
    await once(server, "listening");
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  }
}
