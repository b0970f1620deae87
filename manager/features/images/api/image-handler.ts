/**
 * The requests about images whose bodies or answers are streams: the registry at `/v2/`, builds and
 * pushes on nodes, and those of `docker` about an image of the cluster.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { unescape } from "node:querystring";

import type { VersionedPath } from "../../../../shared/docker-api/core/versioned-path.js";
import { NODE_IMAGES_PATH } from "../../../../shared/docker-api/stored-images.js";
import { ClusterError, NotFoundError } from "../../../../shared/errors/cluster-error.js";
import { type ErrorReply, sendError, sendJson } from "../../../../shared/http-proxy.js";
import { sendRegistryError } from "../../../../shared/images/registry-errors.js";
import { STORE_HOST, storeNameOf } from "../../../../shared/model/stored-image.js";
import { auditedClient } from "../../../api/access/api-client.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { toErrorReply } from "../../../api/error-reply.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import type { RequestHandler } from "../../../api/request-handler.js";
import { proxyToNode } from "../../../api/task-containers/node-proxy.js";
import { findImage } from "../core/image-use.js";
import { checkImageName } from "../core/registry-route.js";
import { IMAGE_STORE } from "../memory.js";

const STORED = `${STORE_HOST.replace(".", "\\.")}(?:/|%2F)[^?]+`;
const ROUTES = {
  registry: /^\w+ (\/v2\/)/,
  describe: new RegExp(`^GET /distribution/(${STORED})/json(?=\\?|$)`),
  pushOwn: new RegExp(`^POST /images/(${STORED})/push(?=\\?|$)`),
  push: /^POST \/skep\/v1\/nodes\/([^/?]+)\/push(?=\?|$)/,
  build: /^POST \/skep\/v1\/nodes\/([^/?]+)\/build(?=\?|$)/,
} as const;

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

export class ImageHandler implements RequestHandler {
  readonly #context: ApiContext;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  accepts(method: string | undefined, path: string): boolean {
    return routeOf(method, path) !== undefined;
  }

  handle(request: IncomingMessage, response: ServerResponse, { path }: VersionedPath): void {
    this.#answer({ request, response }, path).catch((error: unknown) => {
      const isOfRegistry = routeOf(request.method, path)?.[0] === "registry";
      if (isOfRegistry && error instanceof ClusterError)
        sendRegistryError(request, response, error);
      else sendError(response, this.#toReply(error));
    });
  }

  async #answer(exchange: Exchange, path: string): Promise<void> {
    const { request, response } = exchange;
    const { host } = this.#context;
    const [route, subject = ""] = routeOf(request.method, path) ?? [];
    const search = path.split("?")[1] ?? "";
    const query = new URLSearchParams(search);
    switch (route) {
      case "registry": {
        const client = auditedClient(request);
        const options = { url: path, authorize: () => ({ client }) };
        host.manager().memory.get(IMAGE_STORE).registry.handle(request, response, options);
        return;
      }
      case "describe": {
        await this.#describe(response, subject);
        return;
      }
      case "pushOwn": {
        const image = `${subject}:${query.get("tag") || "latest"}`;
        await this.#push(exchange, host.swarm.status().nodeId, { image, name: image });
        return;
      }
      case "push": {
        const image = query.get("image") ?? "";
        await this.#push(exchange, subject, { image, name: query.get("name") ?? image });
        return;
      }
      case "build":
      case undefined: {
        const { id: nodeId } = await readCommitted(this.#context, (view) =>
          findNode(view, subject),
        );
        const proxy = proxyToNode(host.manager(), { content: "bulk", nodeId }, this.#toReply);
        const target = { version: undefined, path: `${NODE_IMAGES_PATH}build?${search}` };
        proxy.forward(request, response, target);
        return;
      }
    }
  }

  /** `docker service create` asks this, to name the image by its digest. */
  async #describe(response: ServerResponse, reference: string): Promise<void> {
    const { image } = await readCommitted(this.#context, (view) => findImage(view, reference));
    const Platforms = image.platforms.map((platform) => {
      const [os, architecture] = platform.split("/");
      return { os, architecture };
    });
    const size = image.blobs.find(({ digest }) => digest === image.id)?.size;
    sendJson(response, 200, { Descriptor: { digest: image.id, size }, Platforms });
  }

  /** The node's engine pushes to this manager, which accepts that while the request lasts. */
  async #push(
    { request, response }: Exchange,
    node: string,
    { image, name: given }: { readonly image: string; readonly name: string },
  ): Promise<void> {
    const name = storeNameOf(given);
    checkImageName(name);
    const { host } = this.#context;
    const own = host.swarm.status().nodeId;
    const [{ id: nodeId }, to] = await readCommitted(
      this.#context,
      (view) => [findNode(view, node), findNode(view, own).manager?.address] as const,
    );
    if (to === undefined) throw new NotFoundError("node", own);
    if (response.destroyed) return;
    const manager = host.manager();
    response.on(
      "close",
      manager.memory.get(IMAGE_STORE).nodes.grant({ nodeId, name, client: auditedClient(request) }),
    );
    const path = `${NODE_IMAGES_PATH}push?${new URLSearchParams({ image, name, to }).toString()}`;
    const proxy = proxyToNode(manager, { content: "messages", nodeId }, this.#toReply);
    proxy.forward(request, response, { version: undefined, path });
  }

  readonly #toReply = (error: unknown): ErrorReply => toErrorReply(error, this.#context.logger);
}

function routeOf(method = "", path: string): readonly [keyof typeof ROUTES, string] | undefined {
  for (const [route, pattern] of Object.entries(ROUTES)) {
    const subject = pattern.exec(`${method} ${path}`)?.[1];
    if (subject !== undefined) return [route as keyof typeof ROUTES, unescape(subject)];
  }
  return undefined;
}
