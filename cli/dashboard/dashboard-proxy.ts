/**
 * Lets a browser on this machine use a manager's API. Other users and web pages reach loopback, too,
 * so every path begins with a secret. A cookie would not do: browsers send it to all ports.
 */
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import {
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as httpRequest,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";

import type { VersionedPath } from "../../shared/docker-api/core/versioned-path.js";
import { HttpProxy, responseOn, sendError } from "../../shared/http-proxy.js";
import { API_VERSION, USER_AGENT } from "../client.js";

const LOOPBACK = "127.0.0.1";
const REFUSAL = { status: 403, message: "open the address that skep dashboard has printed" };

export class DashboardProxy implements Disposable {
  readonly #server = createServer();
  readonly #sockets = new Set<Duplex>();
  readonly #prefix = `/${randomBytes(16).toString("hex")}`;
  readonly #proxy: HttpProxy;

  /**
   * @param connect opens a connection to the API
   * @throws Error the port is in use
   */
  static async listen(connect: () => Duplex, port = 0): Promise<DashboardProxy> {
    const proxy = new DashboardProxy(connect);
    await once(proxy.#server.listen(port, LOOPBACK), "listening");
    return proxy;
  }

  private constructor(connect: () => Duplex) {
    this.#proxy = new HttpProxy(
      {
        apiVersion: () => Promise.resolve(API_VERSION),
        open: (options) => {
          // A manager refuses pages of other sites, and does not know this one.
          const { origin: _, ...headers } = options.headers as OutgoingHttpHeaders;
          return httpRequest({ ...options, headers, createConnection: connect });
        },
        unreachableError: (cause) => cause as Error,
      },
      (error) => ({ status: 502, message: `cannot reach skepd: ${(error as Error).message}` }),
    );
    this.#server.on("connection", (socket) => {
      this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
    });
    this.#server.on("request", (request, response) => this.#answer(request, response));
    this.#server.on("upgrade", (request, socket, head) => {
      socket.on("error", () => socket.destroy());
      const target = this.#targetOf(request);
      if (target === undefined) sendError(responseOn(request, socket), REFUSAL);
      else this.#proxy.upgrade(request, { socket, head }, target);
    });
  }

  get url(): string {
    const { port } = this.#server.address() as AddressInfo;
    return `http://${LOOPBACK}:${port}${this.#prefix}/dashboard`;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const target = this.#targetOf(request);
    if (target === undefined) sendError(response, REFUSAL);
    else this.#proxy.forward(request, response, target, { "user-agent": USER_AGENT });
  }

  #targetOf({ url = "" }: IncomingMessage): VersionedPath | undefined {
    const expected = Buffer.from(`${this.#prefix}/`);
    const given = Buffer.from(url).subarray(0, expected.length);
    if (given.length < expected.length || !timingSafeEqual(given, expected)) return undefined;
    return { version: undefined, path: url.slice(this.#prefix.length) };
  }
}
