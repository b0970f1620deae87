/**
 * Lets a browser on this machine use a manager's API. Other users and web pages reach loopback, too,
 * so every path begins with a secret. A cookie would not do: browsers send it to all ports.
 */
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import {
  Agent,
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as httpRequest,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";
import { type Duplex, pipeline } from "node:stream";

import type { VersionedPath } from "../../shared/docker-api/core/versioned-path.js";
import { type ErrorReply, HttpProxy, responseOn, sendError } from "../../shared/http-proxy.js";
import { USER_AGENT } from "../daemon/user-agent.js";

const LOOPBACK = "127.0.0.1";
const REFUSAL = { status: 403, message: "open the address that `skep dashboard` has printed" };

export class DashboardProxy implements Disposable {
  readonly #server = createServer();
  readonly #sockets = new Set<Duplex>();
  readonly #prefix = `/${randomBytes(16).toString("hex")}`;
  readonly #agent: Agent;

  /**
   * @param connect opens a connection to the API
   * @throws Error if the port is in use
   */
  static async listen(connect: () => Duplex, port = 0): Promise<DashboardProxy> {
    const proxy = new DashboardProxy(connect);
    await once(proxy.#server.listen(port, LOOPBACK), "listening");
    return proxy;
  }

  private constructor(connect: () => Duplex) {
    // Connections are kept open, because over SSH each connection to an earlier release is a login.
    this.#agent = Object.assign(new Agent({ keepAlive: true }), {
      createConnection: () => {
        const connection = connect();
        return connection.once("end", () => connection.destroy());
      },
    });
    const upgrades = new HttpProxy(
      {
        nearestVersion: (wanted) => Promise.resolve(wanted),
        open: (options) => {
          const headers = asOwn(options.headers as OutgoingHttpHeaders);
          return httpRequest({ ...options, headers, createConnection: connect });
        },
        unreachableError: (cause) => cause as Error,
      },
      unreachable,
    );
    this.#server.on("connection", (socket) => {
      this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
    });
    this.#server.on("request", (request, response) => this.#answer(request, response));
    this.#server.on("upgrade", (request, socket, head) => {
      socket.on("error", () => socket.destroy());
      const target = this.#targetOf(request);
      if (target === undefined) sendError(responseOn(request, socket), REFUSAL);
      else upgrades.upgrade(request, { socket, head }, target);
    });
  }

  get url(): string {
    const { port } = this.#server.address() as AddressInfo;
    return `http://${LOOPBACK}:${port}${this.#prefix}/dashboard`;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#agent.destroy();
    for (const socket of this.#sockets) socket.destroy();
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const target = this.#targetOf(request);
    if (target === undefined) return sendError(response, REFUSAL);
    const { method, headers } = request;
    const options = { agent: this.#agent, method, path: target.path, headers: asOwn(headers) };
    const forwarded = httpRequest(options, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      pipeline(answer, response, () => undefined);
    });
    forwarded.on("error", (error) => {
      if (response.headersSent) response.destroy();
      else sendError(response, unreachable(error));
    });
    response.once("close", () => {
      if (!response.writableFinished) forwarded.destroy();
    });
    request.pipe(forwarded);
  }

  #targetOf({ url = "" }: IncomingMessage): VersionedPath | undefined {
    const expected = Buffer.from(`${this.#prefix}/`);
    const given = Buffer.from(url).subarray(0, expected.length);
    if (given.length < expected.length || !timingSafeEqual(given, expected)) return undefined;
    return { version: undefined, path: url.slice(this.#prefix.length) };
  }
}

/** Removes `Origin`: a manager refuses pages of other sites, and does not know this one. */
function asOwn({ origin: _, ...headers }: OutgoingHttpHeaders): OutgoingHttpHeaders {
  return { ...headers, "user-agent": USER_AGENT };
}

function unreachable(error: unknown): ErrorReply {
  return { status: 502, message: `cannot reach skepd: ${(error as Error).message}` };
}
