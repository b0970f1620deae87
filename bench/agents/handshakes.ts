/**
 * The raw limit for agents that return to their manager: a full TLS handshake for each, with the
 * certificates and settings of a cluster, and nothing else. As a program it is the clients' side.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createSecureContext, createServer, type SecureContextOptions } from "node:tls";
import { fileURLToPath } from "node:url";

import { initIdentity } from "../../node/identity/identity.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { secureContextOptions } from "../../shared/rpc/credentials.js";
import { askProcess, endProcess } from "../child-processes.js";

const PROGRAM = fileURLToPath(import.meta.url);

interface Order {
  readonly port: number;
  readonly count: number;
  readonly tls: SecureContextOptions;
}

/** @returns the seconds that `count` handshakes take, which all start at once */
export async function bareHandshakesS(count: number, dataDir: string): Promise<number> {
  const { identity } = await initIdentity({ dataDir, clock: systemClock, random: systemRandom() });
  const tls = secureContextOptions(identity.current);
  const server = createServer({ ...tls, requestCert: true }, (socket) => socket.end());
  await once(server.listen({ host: "127.0.0.1", port: 0, backlog: count }), "listening");
  const clients = fork(PROGRAM);
  try {
    const order: Order = { port: (server.address() as AddressInfo).port, count, tls };
    return (await askProcess(clients, order)) as number;
  } finally {
    server.close();
    await endProcess(clients);
  }
}

async function connectAll({ port, count, tls }: Order): Promise<number> {
  const verification = {
    secureContext: createSecureContext(tls),
    checkServerIdentity: () => undefined,
  };
  const beganMs = performance.now();
  const sockets = Array.from({ length: count }, () =>
    connect({ host: "127.0.0.1", port, ...verification }),
  );
  await Promise.all(sockets.map((socket) => once(socket.resume(), "close")));
  return (performance.now() - beganMs) / 1_000;
}

if (process.argv[1] === PROGRAM)
  process.once(
    "message",
    (order: Order) => void connectAll(order).then((tookS) => process.send?.(tookS)),
  );
