/** What managers ask of this node's engine about images: to find one, to build one, and to push one. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { PassThrough } from "node:stream";

import { NODE_IMAGES_PATH } from "../../shared/docker-api/stored-images.js";
import type { EngineClient } from "../../shared/engine/engine-client.js";
import { jsonLines } from "../../shared/engine/engine-messages.js";
import { type ErrorReply, HttpProxy, localEngine, sendError } from "../../shared/http-proxy.js";
import { pushStored } from "../../shared/images/engine-transfer.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { BuiltImages } from "../disk/built-images.js";
import type { ClusterImages } from "./cluster-images.js";

interface Confiner {
  readonly cgroupParent: string | undefined;
}

interface BuildOptions {
  readonly built: BuiltImages;
  readonly confiner: Confiner | undefined;
  readonly logger: Logger;
}

export class ImageRequests {
  readonly #engine: EngineClient;
  readonly #images: ClusterImages;
  readonly #built: BuiltImages;
  readonly #logger: Logger;
  readonly #proxy: HttpProxy;
  readonly #confiner: Confiner | undefined;

  constructor(engine: EngineClient, images: ClusterImages, options: BuildOptions) {
    this.#engine = engine;
    this.#images = images;
    this.#built = options.built;
    this.#confiner = options.confiner;
    this.#logger = options.logger;
    this.#proxy = new HttpProxy(localEngine(engine), toReply);
  }

  /** @param path begins with `NODE_IMAGES_PATH` */
  handle(request: IncomingMessage, response: ServerResponse, path: string): void {
    const [action, search = ""] = path.slice(NODE_IMAGES_PATH.length).split("?");
    const query = new URLSearchParams(search);
    const forward = (to: string, onAnswer?: (answer: IncomingMessage) => void): void =>
      this.#proxy.forward(request, response, { version: undefined, path: to }, {}, onAnswer);
    const image = encodeURIComponent(query.get("image") ?? "");
    switch (`${request.method ?? ""} ${action ?? ""}`) {
      case "GET inspect":
        return forward(`/images/${image}/json`);
      case "POST build":
        return forward(`/build?${this.#confined(query)}`, (answer) =>
          this.#recordBuild(query, answer),
        );
      case "POST push":
        return void this.#push(query, response);
      default:
        return sendError(response, { status: 404, message: "page not found" });
    }
  }

  /** The steps of a build run in the cgroup of the tasks. */
  #confined(query: URLSearchParams): string {
    const parent = this.#confiner?.cgroupParent;
    if (parent !== undefined) query.set("cgroupparent", parent);
    return query.toString();
  }

  #recordBuild(query: URLSearchParams, answer: IncomingMessage): void {
    // Unlike a pipe, this copy never holds up the build's log.
    const copy = new PassThrough();
    answer.on("data", (chunk) => copy.write(chunk)).on("close", () => copy.end());
    this.#built
      .record(query.get("t") ?? "", jsonLines(copy))
      .catch((error: unknown) => this.#logger.warn({ error }, "cannot follow a build to its end"));
  }

  /** Answers as the engine answers `docker push`. */
  async #push(query: URLSearchParams, response: ServerResponse): Promise<void> {
    const image = query.get("image") ?? "";
    const name = query.get("name") ?? "";
    const to = query.get("to") ?? "";
    const left = new AbortController();
    response.on("close", () => left.abort()).setHeader("content-type", "application/json");
    const { signal } = left;
    const transfer = { engine: this.#engine, serve: this.#images.destination(to), signal };
    try {
      for await (const line of pushStored(transfer, { image, name }))
        if (!response.write(`${JSON.stringify(line)}\n`)) await once(response, "drain", { signal });
      response.end();
    } catch (error) {
      const reply = toReply(error);
      const line = { error: reply.message, errorDetail: { message: reply.message } };
      if (response.headersSent) response.end(`${JSON.stringify(line)}\n`);
      else sendError(response, reply);
    }
  }
}

function toReply(error: unknown): ErrorReply {
  const { httpStatus = 503, message } = error as Error & { readonly httpStatus?: number };
  return { status: httpStatus, message };
}
