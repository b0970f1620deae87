/**
 * Requests about containers of the host's Docker engine: passed to the engine if they are on the list
 * of allowed ones, and the container is that of a task of this node.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import type Docker from "dockerode";

import {
  type ContainerRoute,
  formatContainerRoute,
  parseContainerRoute,
} from "../../shared/docker-api/container-routes.js";
import type { VersionedPath } from "../../shared/docker-api/core/versioned-path.js";
import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "../../shared/engine/engine-client.js";
import { ClusterError, PermissionDeniedError } from "../../shared/errors/cluster-error.js";
import { STATUS_OF } from "../../shared/errors/status-codes.js";
import {
  type ErrorReply,
  type HijackedConnection,
  HttpProxy,
  localEngine,
  responseOn,
  sendError,
  sendJson,
} from "../../shared/http-proxy.js";
import type { Logger } from "../../shared/ports/logger.js";
import { taskOf } from "../engine/docker/container-labels.js";
import { addressOf, type InspectedContainer } from "../engine/docker/container-state.js";
import type { EngineIdentity } from "../engine/engine.js";
import type { ContainerRequests } from "./container-api.js";
import { probeNamespace } from "./namespace-probe.js";
import { connectToPort, parsePort } from "./port-connection.js";

export interface DockerRequestsOptions {
  readonly client: EngineClient;
  readonly identity: EngineIdentity;
  readonly logger: Logger;
}

interface CheckedRequest {
  readonly container: InspectedContainer;
  readonly route: ContainerRoute;
  /** The path for the engine. */
  readonly path: string;
}

const CHECK_TIMEOUT_MS = 20_000;

export class DockerRequests implements ContainerRequests {
  readonly #options: DockerRequestsOptions;
  readonly #proxy: HttpProxy;

  constructor(options: DockerRequestsOptions) {
    this.#options = options;
    this.#proxy = new HttpProxy(localEngine(options.client), (error) => this.#toReply(error));
  }

  handle(request: IncomingMessage, response: ServerResponse, target: VersionedPath): void {
    this.#check(request, target)
      .then(async ({ container, path, route }) => {
        if (route.action === "probe")
          sendJson(response, 200, await probeNamespace(container.State.Pid, route.query));
        else if (route.action === "connect")
          sendError(response, { status: 400, message: "this request must upgrade to tcp" });
        else this.#proxy.forward(request, response, { ...target, path });
      })
      .catch((error: unknown) => sendError(response, this.#toReply(error)));
  }

  upgrade(request: IncomingMessage, client: HijackedConnection, target: VersionedPath): void {
    const refuse = (reply: ErrorReply): void =>
      sendError(responseOn(request, client.socket), reply);
    this.#check(request, target).then(
      ({ container, path, route }) => {
        if (route.action !== "connect") this.#proxy.upgrade(request, client, { ...target, path });
        else if (Number(request.headers["content-length"] ?? 0) > 0)
          refuse({ status: 400, message: "this request must not have a body" });
        else this.#connect(client, container, route, refuse);
      },
      (error: unknown) => refuse(this.#toReply(error)),
    );
  }

  #connect(
    client: HijackedConnection,
    container: InspectedContainer,
    { query }: ContainerRoute,
    refuse: (reply: ErrorReply) => void,
  ): void {
    const port = parsePort(query);
    const host = addressOf(container);
    if (port === undefined) refuse({ status: 400, message: `invalid port or protocol: ${query}` });
    else if (host === undefined)
      refuse({ status: 409, message: "the container has no network, or does not run" });
    else connectToPort(client, { ...port, host }, refuse);
  }

  /** @throws PermissionDeniedError, and the engine's errors */
  async #check({ method }: IncomingMessage, { path }: VersionedPath): Promise<CheckedRequest> {
    const route = parseContainerRoute(method, path);
    if (route === undefined)
      throw new PermissionDeniedError(`${method ?? ""} ${path} is not allowed from other hosts`);
    const { identity } = this.#options;
    const container = await this.#inspect(await this.#containerOf(route));
    if (taskOf(container.Config?.Labels, identity) === undefined)
      throw new PermissionDeniedError(
        `container ${route.id} on ${identity.hostname} is not a task of this cluster`,
      );
    const sent = route.kind === "exec" ? route : { ...route, id: container.Id };
    return { container, path: formatContainerRoute(sent), route };
  }

  async #containerOf({ kind, id }: ContainerRoute): Promise<string> {
    if (kind === "containers") return id;
    return (await this.#docker().getExec(encodeURIComponent(id)).inspect()).ContainerID;
  }

  #inspect(id: string): Promise<InspectedContainer> {
    return this.#docker().getContainer(encodeURIComponent(id)).inspect();
  }

  #docker(): Docker {
    return dockerodeOf(this.#options.client, AbortSignal.timeout(CHECK_TIMEOUT_MS));
  }

  #toReply(error: unknown): ErrorReply {
    const { message } = error as Error;
    if (error instanceof EngineResponseError) return { status: error.httpStatus, message };
    if (error instanceof ClusterError) return { status: STATUS_OF[error.code].http, message };
    this.#options.logger.error({ error }, "a request about a container failed");
    return { status: 500, message };
  }
}
