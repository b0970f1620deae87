/** `docker system df` of Docker 29 reads only fields that earlier engines do not have. */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import { type EngineResponse, sendError, sendResponse } from "../../../shared/http-proxy.js";
import type { ApiContext } from "../api-context.js";
import { hasVersion } from "../core/api-version.js";
import { toErrorReply } from "../error-reply.js";
import { currentDiskUsage, type EarlierDiskUsage } from "./core/disk-usage.js";
import type { PassThrough } from "./pass-through.js";
import { ENGINE_TIMEOUT_MS } from "./request-engine.js";

/** The first API version whose answer has these fields. */
const CURRENT_SINCE = "1.52";

export class DiskUsageHandler {
  readonly #context: ApiContext;
  readonly #passThrough: PassThrough;

  constructor(context: ApiContext, passThrough: PassThrough) {
    this.#context = context;
    this.#passThrough = passThrough;
  }

  accepts(method: string | undefined, path: string): boolean {
    const hasEngine = this.#context.engine.socketPath !== undefined;
    return hasEngine && method === "GET" && /^\/system\/df(?:\?|$)/.test(path);
  }

  handle(request: IncomingMessage, response: ServerResponse, target: VersionedPath): void {
    this.#answer(request, target).then(
      (answer) => sendResponse(response, answer),
      (error: unknown) => sendError(response, toErrorReply(error, this.#context.logger)),
    );
  }

  async #answer(request: IncomingMessage, target: VersionedPath): Promise<EngineResponse> {
    const { apiVersion } = await this.#context.engine.versions(ENGINE_TIMEOUT_MS);
    const answer = await this.#passThrough.send(request, target, "");
    const needsCurrent = target.version !== undefined && hasVersion(target.version, CURRENT_SINCE);
    if (answer.status !== 200 || !needsCurrent || hasVersion(apiVersion, CURRENT_SINCE))
      return answer;
    const earlier = JSON.parse(answer.body.toString("utf8")) as EarlierDiskUsage;
    const detail = /[?&]verbose=(?:1|true)\b/.test(target.path) ? "items" : "totals";
    const body = JSON.stringify({ ...earlier, ...currentDiskUsage(earlier, detail) });
    return { ...answer, body: Buffer.from(`${body}\n`) };
  }
}
