/**
 * Proxies requests to the host's container engine, and answers them where there is none.
 */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";

import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import {
  type EngineResponse,
  type HijackedConnection,
  HttpProxy,
  localEngine,
  responseOn,
  sendJson,
} from "../../../shared/http-proxy.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { toErrorReply } from "../error-reply.js";
import { respondWithoutEngine } from "./core/without-engine.js";

export class PassThrough {
  readonly #engine: EngineClient;
  readonly #proxy: HttpProxy;

  constructor(engine: EngineClient, logger: Logger) {
    this.#engine = engine;
    this.#proxy = new HttpProxy(localEngine(engine), (error) => toErrorReply(error, logger));
  }

  /** @param headers replace those of the request */
  forward(
    request: IncomingMessage,
    response: ServerResponse,
    target: VersionedPath,
    headers: OutgoingHttpHeaders = {},
  ): void {
    if (this.#engine.socketPath === undefined) {
      const { status, body } = respondWithoutEngine(request.method ?? "GET", target.path);
      sendJson(response, status, body);
      return;
    }
    this.#proxy.forward(request, response, target, headers);
  }

  /**
   * Sends the request with another body and buffers the response.
   * @throws UnavailableError
   */
  async send(
    request: IncomingMessage,
    target: VersionedPath,
    body: string,
  ): Promise<EngineResponse> {
    return await this.#proxy.send(request, target, body);
  }

  upgrade(request: IncomingMessage, client: HijackedConnection, target: VersionedPath): void {
    if (this.#engine.socketPath === undefined)
      this.forward(request, responseOn(request, client.socket), target);
    else this.#proxy.upgrade(request, client, target);
  }
}
