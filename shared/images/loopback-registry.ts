/**
 * Presents the cluster's registry to a local engine, for one pull or push. Engines accept plain HTTP on
 * 127.0.0.1 without any setting. Only the engine gets the password, so other users of the host, and
 * containers on its network, get nothing from the port.
 */
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import {
  type ClientRequest,
  createServer,
  type IncomingMessage,
  type RequestListener,
  type RequestOptions,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";

import { pipeInBatches } from "../pipe-in-batches.js";
import { encodeRegistryAuth, REGISTRY_AUTH_HEADER } from "../registry-auth-header.js";
import { sendRegistryError } from "./registry-errors.js";

const HOST = "127.0.0.1";
const USER = "skep";
const RELAYED_HEADERS = ["accept", "content-length", "content-range", "content-type", "range"];

export class LoopbackRegistry implements Disposable {
  /** Whether any connection has arrived. An engine in a virtual machine has another loopback. */
  isReached = false;
  readonly #password = randomBytes(24).toString("base64url");
  readonly #server = createServer({ requestTimeout: 0 });

  /** @param port is preferred; any other one is used if it is taken */
  static async open(serve: RequestListener, port = 0): Promise<LoopbackRegistry> {
    const registry = new LoopbackRegistry(serve);
    await registry.#listen(port).catch(() => registry.#listen(0));
    return registry;
  }

  private constructor(serve: RequestListener) {
    const expected = Buffer.from(`Basic ${btoa(`${USER}:${this.#password}`)}`);
    this.#server.on("connection", () => (this.isReached = true));
    this.#server.on("request", (request, response) => {
      const given = Buffer.from(request.headers.authorization ?? "");
      if (given.length === expected.length && timingSafeEqual(given, expected)) {
        serve(request, response);
        return;
      }
      response.setHeader("docker-distribution-api-version", "registry/2.0");
      response.setHeader("www-authenticate", `Basic realm="${USER}"`);
      sendRegistryError(request, response, { code: "unauthenticated", message: "no valid login" });
    });
  }

  /** The registry's host and port, as they appear in the name of an image. */
  get host(): string {
    return `${HOST}:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The headers for the request that makes the engine pull or push. */
  get headers(): Readonly<Record<string, string>> {
    const login = { username: USER, password: this.#password, serveraddress: this.host };
    return { [REGISTRY_AUTH_HEADER]: encodeRegistryAuth(JSON.stringify(login)) };
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #listen(port: number): Promise<void> {
    await once(this.#server.listen(port, HOST), "listening");
  }
}

/** Converts a request of the engine into the request that is passed on to a manager. */
export function relayed({ headers, method, url }: IncomingMessage): RequestOptions {
  const kept = Object.entries(headers).filter(([name]) => RELAYED_HEADERS.includes(name));
  return { method, path: url, headers: Object.fromEntries(kept) };
}

export function relayAnswer(answer: IncomingMessage, response: ServerResponse): void {
  const { connection: _connection, "keep-alive": _keepAlive, ...headers } = answer.headers;
  response.writeHead(answer.statusCode ?? 502, headers);
  answer.on("error", () => response.destroy());
  response.on("close", () => answer.destroy());
  pipeInBatches(answer, response);
}

/** Passes requests on, with their bodies. */
export function relayTo(
  open: (options: RequestOptions) => ClientRequest | Promise<ClientRequest>,
): RequestListener {
  return (request, response) => {
    const fail = (error: unknown): void =>
      sendRegistryError(request, response, {
        code: "unavailable",
        message: (error as Error).message,
      });
    Promise.resolve(open(relayed(request))).then((sent) => {
      sent.on("response", (answer) => relayAnswer(answer, response)).on("error", fail);
      response.on("close", () => {
        if (!response.writableFinished) sent.destroy();
      });
      if (response.destroyed) sent.destroy();
      else pipeInBatches(request, sent);
    }, fail);
  };
}
