/**
 * Maps the networks that a container request names to cluster networks and to the engine's names of
 * them, and requests the container's addresses from the managers.
 */
import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import { type EngineClient, EngineResponseError } from "../../../shared/engine/engine-client.js";
import { isMissing, undefinedIfRefused } from "../../../shared/engine/response-status.js";
import { ClusterError, type ErrorCode } from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { AttachRequest } from "../../../shared/model/attachment.js";
import { ENGINE_NETWORK_LABEL, ENGINE_NETWORK_NAME_LABEL } from "../../../shared/model/network.js";
import { checkResolverNames } from "../../../shared/model/resolver-names.js";
import type { AttachedContainer, ContainerNetworks } from "../api-host.js";
import { dockerOf, ENGINE_TIMEOUT_MS } from "../engine/request-engine.js";
import {
  type EndpointFormat,
  endpointFormatFor,
  type EngineEndpoint,
  type NamedNetwork,
} from "./core/container-request.js";
import type { ClusterNetworkName, ClusterNetworkNames } from "./core/show-container.js";

type Labels = Readonly<Record<string, string>>;

export class EngineNetworks {
  readonly #engine: EngineClient;

  constructor(engine: EngineClient) {
    this.#engine = engine;
  }

  /**
   * Those of `named` that are cluster networks. As in Docker, a network of the engine itself takes
   * precedence over a cluster network of the same name.
   */
  async filterClusterNetworks(named: readonly NamedNetwork[]): Promise<readonly NamedNetwork[]> {
    const found: NamedNetwork[] = [];
    for (const network of named) {
      const labels = await this.#labels(network.target);
      // A network that the engine lacks can only be one of the cluster.
      if (labels === undefined || labels[ENGINE_NETWORK_LABEL] !== undefined) found.push(network);
    }
    return found;
  }

  /** All cluster networks that the engine has, by its names of them. */
  async clusterNetworks(): Promise<ClusterNetworkNames> {
    const filters = { label: [ENGINE_NETWORK_LABEL] };
    const docker = await dockerOf(this.#engine);
    const found = await docker.listNetworks({ filters }).catch(undefinedIfRefused);
    const networks = new Map<string, ClusterNetworkName>();
    for (const { Name, Labels } of found ?? []) {
      const network = clusterNetworkOf(Labels);
      if (network !== undefined) networks.set(Name, network);
    }
    return networks;
  }

  /** The cluster network behind the engine's name; undefined for a network of the engine itself. */
  async findClusterNetwork(engineName: string): Promise<ClusterNetworkName | undefined> {
    return clusterNetworkOf(await this.#labels(engineName));
  }

  /** The form in which the engine accepts endpoints, for the API version of this request. */
  async endpointFormat({ version }: Pick<VersionedPath, "version">): Promise<EndpointFormat> {
    const engineMinor = await this.engineMinor();
    if (version === undefined) return endpointFormatFor(engineMinor, engineMinor);
    const sent = await this.#engine.nearestVersion(version, ENGINE_TIMEOUT_MS);
    return endpointFormatFor(minorOf(sent), engineMinor);
  }

  /** The newest minor API version that the engine supports. */
  async engineMinor(): Promise<number> {
    return minorOf((await this.#engine.versions(ENGINE_TIMEOUT_MS)).apiVersion);
  }

  /** @returns undefined if the engine has no such network */
  async #labels(name: string): Promise<Labels | undefined> {
    const docker = await dockerOf(this.#engine);
    const network = docker.getNetwork(encodeURIComponent(name));
    try {
      return (await network.inspect()).Labels ?? {};
    } catch (cause) {
      if (!(cause instanceof EngineResponseError)) throw cause;
      return isMissing(cause) ? undefined : {};
    }
  }
}

function minorOf(apiVersion: string): number {
  return Number(apiVersion.split(".")[1] ?? 0);
}

function clusterNetworkOf(labels: Labels | null | undefined): ClusterNetworkName | undefined {
  const { [ENGINE_NETWORK_LABEL]: id, [ENGINE_NETWORK_NAME_LABEL]: name } = labels ?? {};
  return id === undefined || name === undefined ? undefined : { id, name };
}

/**
 * Requests the container's addresses from the managers. The caller must call `networks.creationEnded`
 * afterwards.
 * @throws ClusterError with Docker's wording
 */
export async function allocateEndpoints(
  networks: ContainerNetworks,
  request: AttachRequest,
  resolvers: readonly string[],
): Promise<AttachedContainer> {
  const names = { resolvers, search: [], options: [] };
  checkResolverNames(
    "alias",
    request.networks.flatMap(({ aliases }) => aliases),
  );
  try {
    return await networks.attach(request, names, AbortSignal.timeout(ENGINE_TIMEOUT_MS));
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw attachmentError(request.networks.map(({ target }) => target).join(", "), error);
  }
}

/** Keyed by the network's id or name as the user wrote it. */
export function endpointsByTarget(
  clusterNetworks: readonly NamedNetwork[],
  { networks }: AttachedContainer,
): ReadonlyMap<string, EngineEndpoint> {
  const endpoints = new Map<string, EngineEndpoint>();
  for (const { aliases, target } of clusterNetworks) {
    const found =
      networks.find(({ networkId }) => networkId === target) ??
      networks.find(({ name }) => name === target);
    if (found === undefined) continue;
    const gateways = found.subnets.map(({ gateway }) => gateway);
    endpoints.set(target, { ...found, aliases, gateways });
  }
  return endpoints;
}

/** Names of gRPC status codes. Errors with other codes are not refusals and pass unchanged. */
const GRPC_CODE_NAMES: Partial<Record<ErrorCode, string>> = {
  "invalid-argument": "InvalidArgument",
  "not-found": "NotFound",
  "permission-denied": "PermissionDenied",
  "failed-precondition": "FailedPrecondition",
};

/**
 * Docker's error for a container that could not be attached to a network. It is never "not found": a
 * client that creates a container takes that for a missing image and pulls it.
 * @param target network id or name as the user wrote it
 */
function attachmentError(target: string, error: ClusterError): ClusterError {
  const codeName = GRPC_CODE_NAMES[error.code];
  return codeName === undefined
    ? error
    : new MalformedRequestError(
        `Could not attach to network ${target}: rpc error: code = ${codeName} desc = ${error.message}`,
        { cause: error },
      );
}
