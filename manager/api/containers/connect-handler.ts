/**
 * `docker network connect` and `disconnect` of an existing container, where the network is one of
 * the cluster's: the managers allocate the addresses, and the engine receives a rewritten request.
 */
import type { IncomingMessage } from "node:http";

import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import { undefinedIfRefused } from "../../../shared/engine/response-status.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { EngineResponse } from "../../../shared/http-proxy.js";
import type { ContainerNetworks } from "../api-host.js";
import { API_VERSION } from "../core/api-version.js";
import type { PassThrough } from "../engine/pass-through.js";
import { dockerOf } from "../engine/request-engine.js";
import {
  checkEndpoint,
  endpointConfig,
  type Fields,
  namedNetwork,
  parseFields,
  resolversOf,
} from "./core/container-request.js";
import { checkConnect } from "./core/engine-support.js";
import { allocateEndpoints, endpointsByTarget, type EngineNetworks } from "./engine-networks.js";

const CONNECT_OR_DISCONNECT =
  /^\/networks\/(?<network>[^/?]+)\/(?<verb>connect|disconnect)(?=\?|$)/;

interface Container {
  readonly Id: string;
  readonly Name: string;
  readonly HostConfig?: Fields;
  readonly Config?: { readonly Labels?: Readonly<Record<string, string>> | null };
  readonly NetworkSettings?: { readonly Networks?: Fields | null };
}

/** A parsed connect or disconnect request. */
interface ParsedRequest {
  readonly request: IncomingMessage;
  readonly target: VersionedPath;
  /** The network's id or name, as the user wrote it. */
  readonly network: string;
  readonly body: Fields;
}

export function isConnectOrDisconnect(path: string): boolean {
  return CONNECT_OR_DISCONNECT.test(path);
}

/** @throws MalformedRequestError */
function decodedName(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (cause) {
    throw new MalformedRequestError(`invalid URL escape in the network name ${text}`, { cause });
  }
}

export class ConnectHandler {
  readonly #engine: EngineClient;
  readonly #engineNetworks: EngineNetworks;
  readonly #passThrough: PassThrough;

  constructor(engine: EngineClient, engineNetworks: EngineNetworks, passThrough: PassThrough) {
    this.#engine = engine;
    this.#engineNetworks = engineNetworks;
    this.#passThrough = passThrough;
  }

  /** The engine's response, to the original request or to the rewritten one. */
  async handle(
    request: IncomingMessage,
    target: VersionedPath,
    networks: ContainerNetworks,
    text: string,
  ): Promise<EngineResponse> {
    const { network = "", verb } = CONNECT_OR_DISCONNECT.exec(target.path)?.groups ?? {};
    const parsed = {
      request,
      target,
      network: decodedName(network),
      body: parseFields(text),
    };
    const container = await this.#container(parsed.body);
    if (container === undefined) return await this.#passThrough.send(request, target, text);
    const answer =
      verb === "connect"
        ? await this.#connect(parsed, container, networks)
        : await this.#disconnect(parsed, container, networks);
    return answer ?? (await this.#passThrough.send(request, target, text));
  }

  /** @returns undefined if the network is not one of the cluster's */
  async #connect(
    parsed: ParsedRequest,
    container: Container,
    networks: ContainerNetworks,
  ): Promise<EngineResponse | undefined> {
    const { body, network } = parsed;
    const endpoint = (body["EndpointConfig"] ?? {}) as Fields;
    const named = [namedNetwork(network, endpoint)];
    const clusterNetworks = await this.#engineNetworks.filterClusterNetworks(named);
    if (clusterNetworks.length === 0) {
      checkConnect(endpoint, await this.#engineNetworks.engineMinor());
      return undefined;
    }
    checkEndpoint(network, endpoint);
    const id = networks.attachmentIdOf(container.Id, container.Config?.Labels ?? {});
    if (id === undefined)
      throw new MalformedRequestError(
        `container ${container.Name.slice(1)} belongs to a service: add the network to the service instead`,
      );
    const containerName = container.Name.slice(1);
    const resolvers = resolversOf({ HostConfig: container.HostConfig ?? {} });
    const placed = await allocateEndpoints(
      networks,
      { id, containerName, networks: clusterNetworks },
      resolvers,
    );
    try {
      const allocated = endpointsByTarget(clusterNetworks, placed).get(network);
      if (allocated === undefined) return undefined;
      const format = await this.#engineNetworks.endpointFormat({ version: API_VERSION });
      const EndpointConfig = endpointConfig(allocated, format, endpoint);
      return await this.#send(parsed, allocated.engineName, { ...body, EndpointConfig });
    } finally {
      networks.creationEnded(id);
    }
  }

  async #disconnect(
    parsed: ParsedRequest,
    { NetworkSettings: settings }: Container,
    networks: ContainerNetworks,
  ): Promise<EngineResponse | undefined> {
    const connected = Object.keys(settings?.Networks ?? {});
    if (connected.includes(parsed.network)) return undefined;
    for (const engineName of connected) {
      const clusterNetwork = await this.#engineNetworks.findClusterNetwork(engineName);
      if (clusterNetwork?.id !== parsed.network && clusterNetwork?.name !== parsed.network)
        continue;
      const answer = await this.#send(parsed, engineName, parsed.body);
      networks.trigger();
      return answer;
    }
    return undefined;
  }

  #send(
    { request, target }: ParsedRequest,
    engineName: string,
    body: Fields,
  ): Promise<EngineResponse> {
    const path = target.path.replace(CONNECT_OR_DISCONNECT, `/networks/${engineName}/$<verb>`);
    // The newest version is used, because Docker 29 drops the MAC address of a request before 1.54.
    return this.#passThrough.send(request, { version: API_VERSION, path }, JSON.stringify(body));
  }

  /**
   * @returns undefined if the engine has no such container; its own response to the request reports
   * that
   */
  async #container({ Container: name }: Fields): Promise<Container | undefined> {
    if (typeof name !== "string" || name === "") return undefined;
    const docker = await dockerOf(this.#engine);
    const container = docker.getContainer(encodeURIComponent(name));
    return (await container.inspect().catch(undefinedIfRefused)) as Container | undefined;
  }
}
