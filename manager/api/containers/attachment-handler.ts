/**
 * Requests that create containers on cluster networks, connect them, disconnect them or inspect
 * them. The engine has these networks under other names, and the managers allocate the addresses:
 * the request is parsed, the addresses are requested from the managers, and the engine receives a
 * rewritten request. Requests that name no cluster network are passed through unchanged. In
 * responses the networks have the names that users gave them.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { type EngineResponse, sendError, sendResponse } from "../../../shared/http-proxy.js";
import { newId, type TaskId } from "../../../shared/model/ids.js";
import type { ApiContext } from "../api-context.js";
import type { ContainerNetworks } from "../api-host.js";
import type { PassThrough } from "../engine/pass-through.js";
import { requestEngine } from "../engine/request-engine.js";
import { toErrorReply } from "../error-reply.js";
import { readRawBody } from "../raw-body.js";
import { ConnectHandler, isConnectOrDisconnect } from "./connect-handler.js";
import {
  checkEndpoints,
  endpointConfig,
  type EngineEndpoint,
  type Fields,
  type NamedNetwork,
  namedNetworks,
  parseFields,
  resolversOf,
  rewriteRequest,
} from "./core/container-request.js";
import { adaptToEngine } from "./core/engine-support.js";
import { volumesFrom, withVolumesOf } from "./core/own-mounts.js";
import { allocateEndpoints, endpointsByTarget, EngineNetworks } from "./engine-networks.js";
import { InspectHandler, isListOrInspect } from "./inspect-handler.js";

const CREATE = /^\/containers\/create(?=\?|$)/;

export class AttachmentHandler {
  readonly #context: ApiContext;
  readonly #passThrough: PassThrough;
  readonly #engineNetworks: EngineNetworks;
  readonly #connecting: ConnectHandler;
  readonly #inspecting: InspectHandler;

  constructor(context: ApiContext, passThrough: PassThrough) {
    this.#context = context;
    this.#passThrough = passThrough;
    this.#engineNetworks = new EngineNetworks(context.engine);
    this.#connecting = new ConnectHandler(context.engine, this.#engineNetworks, passThrough);
    this.#inspecting = new InspectHandler(context.host, this.#engineNetworks, passThrough);
  }

  /** Whether the request may refer to a cluster network or to containers of services. */
  accepts(method: string | undefined, path: string): boolean {
    if (this.#context.engine.socketPath === undefined) return false;
    if (method === "GET") return isListOrInspect(path);
    if (method !== "POST") return false;
    return CREATE.test(path) || (isConnectOrDisconnect(path) && this.#networks !== undefined);
  }

  handle(request: IncomingMessage, response: ServerResponse, target: VersionedPath): void {
    this.#answer(request, target).then(
      (answer) => sendResponse(response, answer),
      (error: unknown) => sendError(response, toErrorReply(error, this.#context.logger)),
    );
  }

  get #networks(): ContainerNetworks | undefined {
    return this.#context.host.attachments?.();
  }

  async #answer(request: IncomingMessage, target: VersionedPath): Promise<EngineResponse> {
    if (isListOrInspect(target.path)) return await this.#inspecting.handle(request, target);
    const { text } = await readRawBody(request, this.#context.clock);
    const networks = this.#networks;
    if (isConnectOrDisconnect(target.path))
      return networks === undefined
        ? await this.#passThrough.send(request, target, text)
        : await this.#connecting.handle(request, target, networks, text);
    const sent = parseFields(text);
    const adapted = adaptToEngine(sent, await this.#engineNetworks.engineMinor());
    const body = await this.#withoutFilesOfTasks(adapted);
    const clusterNetworks =
      networks === undefined
        ? []
        : await this.#engineNetworks.filterClusterNetworks(namedNetworks(body));
    if (networks === undefined || clusterNetworks.length === 0) {
      const received = body === sent ? text : JSON.stringify(body);
      return await this.#passThrough.send(request, target, received);
    }
    checkEndpoints(sent, clusterNetworks);
    return await this.#create(request, target, networks, { body, clusterNetworks });
  }

  /** `--volumes-from` would pass on the secrets of a task. */
  async #withoutFilesOfTasks(sent: Fields): Promise<Fields> {
    let body = sent;
    for (const entry of volumesFrom(sent)) {
      // Docker shows the names of containers with a slash, and accepts them so.
      const name = entry.replace(/^\/|:.*/gs, "");
      const path = `/containers/${encodeURIComponent(name)}/json`;
      const source = await requestEngine(this.#context.engine, { method: "GET", path });
      if (source.status === 200) body = withVolumesOf(body, entry, source.body as Fields);
      else if (source.status !== 404)
        throw new MalformedRequestError(`cannot inspect the container of --volumes-from ${entry}`);
    }
    return body;
  }

  async #create(
    request: IncomingMessage,
    target: VersionedPath,
    networks: ContainerNetworks,
    {
      body,
      clusterNetworks,
    }: { readonly body: Fields; readonly clusterNetworks: readonly NamedNetwork[] },
  ): Promise<EngineResponse> {
    const id = newId<TaskId>(this.#context.random);
    const containerName = new URLSearchParams(target.path.split("?")[1]).get("name") ?? "";
    const attachRequest = { id, containerName, networks: clusterNetworks };
    const placed = await allocateEndpoints(networks, attachRequest, resolversOf(body));
    try {
      const format = await this.#engineNetworks.endpointFormat(target);
      const endpoints = endpointsByTarget(clusterNetworks, placed);
      const rewritten = rewriteRequest(body, endpoints, placed.labels, format);
      const created = await this.#passThrough.send(request, target, JSON.stringify(rewritten.body));
      return created.status === 201
        ? await this.#connectRemaining(created, rewritten.remaining)
        : created;
    } finally {
      networks.creationEnded(id);
    }
  }

  /** Connects the container to the networks that an older engine does not accept at create. */
  async #connectRemaining(
    created: EngineResponse,
    remaining: readonly EngineEndpoint[],
  ): Promise<EngineResponse> {
    const format = await this.#engineNetworks.endpointFormat({ version: undefined });
    const { Id: Container } = JSON.parse(created.body.toString("utf8")) as { Id: string };
    for (const endpoint of remaining) {
      const { status, body } = await requestEngine(this.#context.engine, {
        method: "POST",
        path: `/networks/${endpoint.engineName}/connect`,
        body: { Container, EndpointConfig: endpointConfig(endpoint, format) },
      });
      if (status >= 400) return { ...created, status, body: Buffer.from(JSON.stringify(body)) };
    }
    return created;
  }
}
