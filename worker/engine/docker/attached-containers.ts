/**
 * Containers that a user of this host runs on cluster networks. They are not tasks, so they are
 * never started, stopped or removed here. They are found by the cluster networks they are connected
 * to; one created through the Skep API carries its attachment id as a label.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import { jsonLines } from "../../../shared/engine/engine-messages.js";
import { undefinedIfMissing } from "../../../shared/engine/response-status.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { EngineIdentity } from "../engine.js";
import {
  type AliasesByNetwork,
  aliasesOf,
  attachmentLabels,
  attachmentOf,
  networkOf,
  ownLabels,
  taskOf,
} from "./container-labels.js";
import type { OverlayNetworks } from "./overlay-networks.js";

export interface AttachedContainer {
  readonly attachmentId: TaskId;
  readonly containerId: string;
  readonly name: string;
  /** The id of the container's first process; 0 if it does not run. */
  readonly pid: number;
  /** The resolvers from the container's `--dns` options, including the cluster's DNS server. */
  readonly resolvers: readonly string[];
  readonly networks: readonly {
    readonly networkId: string;
    readonly engineName: string;
    /** The fixed addresses that it was created with. */
    readonly addresses: readonly string[];
    readonly aliases: readonly string[];
  }[];
}

interface ContainerEvent {
  readonly Actor?: { readonly Attributes?: Readonly<Record<string, string>> };
}

interface Endpoint {
  readonly IPAMConfig?: {
    readonly IPv4Address?: string;
    readonly IPv6Address?: string;
  } | null;
  readonly Aliases?: readonly string[] | null;
}

interface Inspect {
  readonly Id: string;
  readonly Name: string;
  readonly Config?: { readonly Labels?: Readonly<Record<string, string>> | null };
  readonly HostConfig?: { readonly Dns?: readonly string[] | null | undefined };
  readonly State: { readonly Running: boolean; readonly Pid: number };
  readonly NetworkSettings?: { readonly Networks?: Readonly<Record<string, Endpoint>> | null };
}

/**
 * The events that change the set of containers or whether they run. Network events are left out:
 * every container start emits them, without the container's labels.
 */
const EVENTS = {
  type: ["container"],
  event: ["create", "start", "die", "destroy", "rename"],
};
/** The engine answers before its event subscription is active: events in between are replayed. */
const REPLAY_MS = 2_000;
/** Concurrent inspections: an engine that has just restarted is busy. */
const CONCURRENT_INSPECTS = 8;

export interface AttachedContainersOptions {
  readonly client: EngineClient;
  readonly identity: EngineIdentity;
  readonly networks: OverlayNetworks;
}

export class AttachedContainers {
  readonly networks: OverlayNetworks;
  readonly #options: AttachedContainersOptions;
  readonly #inspects = new Limiter(CONCURRENT_INSPECTS);

  constructor(options: AttachedContainersOptions) {
    this.#options = options;
    this.networks = options.networks;
  }

  /** The labels with which a container of this attachment must be created. */
  labels(attachmentId: TaskId, aliases: AliasesByNetwork): Readonly<Record<string, string>> {
    return attachmentLabels(attachmentId, aliases, this.#options.identity);
  }

  /** The attachment id of an existing container; undefined for a task. */
  idOf(containerId: string, labels: Readonly<Record<string, string>>): TaskId | undefined {
    const { identity } = this.#options;
    if (taskOf(labels, identity) !== undefined) return undefined;
    return attachmentOf(labels, identity) ?? attachmentOfContainer(containerId);
  }

  /** Includes stopped containers. @throws EngineUnavailableError, EngineResponseError */
  async list(signal: AbortSignal): Promise<readonly AttachedContainer[]> {
    const { client, identity } = this.#options;
    const docker = dockerodeOf(client, signal);
    const networks = await docker.listNetworks({ filters: { label: [...ownLabels(identity)] } });
    const networkIds = new Map<string, string>();
    for (const { Name, Labels } of networks) {
      const networkId = networkOf(Labels);
      if (networkId !== undefined) networkIds.set(Name, networkId);
    }
    if (networkIds.size === 0) return [];
    const filters = { network: [...networkIds.keys()] };
    const found = await docker.listContainers({ all: true, filters });
    const users = found.filter(({ Labels }) => taskOf(Labels, identity) === undefined);
    const inspected = await Promise.all(
      users.map(({ Id }) =>
        this.#inspects.run(() => this.#inspect(Id, networkIds, signal), signal),
      ),
    );
    return inspected.filter((container) => container !== undefined);
  }

  /** Yields once at the start and after every event of such a container; ends by throwing. */
  async *changes(sinceWallMs: number, signal: AbortSignal): AsyncIterable<void> {
    const since = Math.round(sinceWallMs - REPLAY_MS) / SECOND_MS;
    const docker = dockerodeOf(this.#options.client, signal);
    const events = jsonLines(await docker.getEvents({ filters: JSON.stringify(EVENTS), since }));
    yield;
    for await (const event of events) {
      if (this.networks.isEmpty) continue;
      const labels = (event as ContainerEvent).Actor?.Attributes;
      if (taskOf(labels, this.#options.identity) === undefined) yield;
    }
    throw new EngineUnavailableError("the Docker engine ended its event stream");
  }

  /** Disconnects even a running container. Succeeds if the container is gone. */
  async disconnect(containerId: string, engineName: string, signal: AbortSignal): Promise<void> {
    const network = dockerodeOf(this.#options.client, signal).getNetwork(engineName);
    await network.disconnect({ Container: containerId, Force: true }).catch(undefinedIfMissing);
  }

  /** @returns undefined if the container is gone */
  async #inspect(
    id: string,
    networkIds: ReadonlyMap<string, string>,
    signal: AbortSignal,
  ): Promise<AttachedContainer | undefined> {
    const { client, identity } = this.#options;
    const container = dockerodeOf(client, signal).getContainer(id);
    const inspect: Inspect | undefined = await container.inspect().catch(undefinedIfMissing);
    if (inspect === undefined) return undefined;
    const labels = inspect.Config?.Labels;
    const aliasesByNetwork = aliasesOf(labels, identity);
    const { Name, State, HostConfig, NetworkSettings } = inspect;
    const networks = [];
    for (const [engineName, endpoint] of Object.entries(NetworkSettings?.Networks ?? {})) {
      const networkId = networkIds.get(engineName);
      if (networkId === undefined) continue;
      const { IPv4Address, IPv6Address } = endpoint.IPAMConfig ?? {};
      const addresses = [IPv4Address, IPv6Address].filter((address) => address !== undefined);
      // A container that was connected after its creation has no label with its aliases.
      const aliases = aliasesByNetwork[networkId] ?? endpoint.Aliases;
      networks.push({ networkId, engineName, addresses, aliases: aliases ?? [] });
    }
    return {
      attachmentId: attachmentOf(labels, identity) ?? attachmentOfContainer(inspect.Id),
      containerId: inspect.Id,
      name: Name.replace(/^\//, ""),
      pid: State.Running ? State.Pid : 0,
      resolvers: HostConfig?.Dns ?? [],
      networks,
    };
  }
}

/**
 * A container that was connected after its creation has no label: its id is derived from the
 * container's.
 */
function attachmentOfContainer(containerId: string): TaskId {
  return containerId.slice(0, ID_LENGTH) as TaskId;
}

/** Length of the cluster's ids; container ids are longer and hexadecimal. */
const ID_LENGTH = 25;
