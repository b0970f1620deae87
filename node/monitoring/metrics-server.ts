/**
 * Serves metrics and health over TCP, and nothing else: the API stays on its unix socket, because
 * access to it equals root on the host.
 */
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

import type { MonitoringHandler } from "../../manager/api/api-host.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { formatHostPort, type HostPort } from "../../shared/rpc/host-port.js";

/** This is far more than a few Prometheus servers and load balancers keep open. */
const CONNECTIONS_MAX = 256;
/** A connection without data for this long has stalled. A scrape takes less than a second. */
const STALLED_MS = 30_000;

export class MetricsServer {
  readonly #server: Server;

  /** @throws UnavailableError the address is in use, or not one of this host */
  static async listen(address: HostPort, monitoring: MonitoringHandler): Promise<MetricsServer> {
    const server = createServer((request, response) => {
      if (monitoring.accepts(request.method, request.url ?? "")) {
        monitoring.handle(request, response);
      } else {
        response.writeHead(404, { "content-type": "text/plain" }).end("page not found\n");
      }
    });
    server.maxConnections = CONNECTIONS_MAX;
    server.timeout = STALLED_MS;
    await new Promise<void>((resolve, reject) => {
      server.once("error", (cause) => {
        const where = formatHostPort(address);
        reject(
          new UnavailableError(`cannot serve metrics on ${where}: ${cause.message}`, { cause }),
        );
      });
      server.listen(address, resolve);
    });
    return new MetricsServer(server);
  }

  private constructor(server: Server) {
    this.#server = server;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }
}
