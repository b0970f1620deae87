/** Runs the manager component of this host and its gRPC server. */
import { rm } from "node:fs/promises";

import type {
  JoinRaftRequest,
  JoinRaftResponse,
} from "../../manager/consensus/membership/membership-rpc.js";
import { Manager, type ManagerOptions } from "../../manager/manager.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { formatHostPort, type HostPort, parseHostPort } from "../../shared/rpc/host-port.js";
import { RpcServer } from "../../shared/rpc/rpc-server.js";
import { interfaceAddresses } from "../addresses/addresses.js";
import { explainListenError } from "../addresses/port-conflicts.js";
import { managerAdvertiseHost } from "../addresses/resolve-addresses.js";
import { keepImages, keptImagesFolder } from "../data-folder/keep-images.js";
import { hasJoinedRaftGroup, managerFolder } from "../data-folder/manager-folder.js";
import type { NodeAddresses } from "../data-folder/node-settings.js";
import type { PeerServer } from "../peer-server.js";

export interface LocalManagerOptions extends Omit<
  ManagerOptions,
  "dataDir" | "address" | "join" | "keptImagesDir"
> {
  /** This host's data folder; the manager uses a subfolder. */
  readonly dataDir: string;
  readonly addresses: NodeAddresses;
  /** It has the port while no manager runs. */
  readonly peers?: Pick<PeerServer, "handOver" | "takeBack">;
  /** Asks a manager to add this host to the Raft group. */
  readonly join: (request: JoinRaftRequest) => Promise<JoinRaftResponse>;
}

export class LocalManager {
  readonly manager: Manager;
  readonly #server: RpcServer;
  readonly #options: LocalManagerOptions;
  /** The addresses, with the actual port and the detected address. */
  addresses: NodeAddresses;

  /**
   * Resolves once the manager serves requests.
   * @throws DamagedLogError, StorageFailedError, UnavailableError (cannot listen on the address),
   *   and the error of a failed join.
   */
  static async start(options: LocalManagerOptions): Promise<LocalManager> {
    const { clock, dataDir, founding, identity, logger } = options;
    const server = new RpcServer({ identity, clock, logger: logger.child({ part: "rpc" }) });
    let manager: Manager | undefined;
    try {
      await options.peers?.handOver(server);
      let addresses = options.addresses;
      const listen = async (): Promise<void> => {
        addresses = withPort(addresses, await listenOn(server, addresses.listen));
        addresses = withHost(addresses, founding === undefined ? "optional" : "required");
      };
      // A new member has to know its own address before it joins. Otherwise the services are
      // registered before listening, so that the first connection is served.
      const hasJoined = founding !== undefined || (await hasJoinedRaftGroup(dataDir));
      if (!hasJoined) await listen();
      manager = await Manager.open({
        ...options,
        dataDir: managerFolder(dataDir),
        keptImagesDir: keptImagesFolder(options),
        address: () => formatIfKnown(addressOf(addresses)),
        join: async () => {
          const response = await options.join(addressOf(addresses));
          await keepImages(options);
          // A log of a former member: the others send the state to the new one.
          await rm(managerFolder(dataDir), { recursive: true, force: true });
          addresses = { ...addresses, found: parseHostPort(response.self.address).host };
          return response;
        },
      });
      if (founding === undefined) requireState(manager, managerFolder(dataDir));
      manager.serveOn(server);
      if (hasJoined) await listen();
      await manager.start(addressOf(addresses));
      return new LocalManager({ manager, server, options, addresses });
    } catch (error) {
      server.close();
      options.peers?.takeBack();
      await manager?.close();
      throw error;
    }
  }

  private constructor(parts: {
    readonly manager: Manager;
    readonly server: RpcServer;
    readonly options: LocalManagerOptions;
    readonly addresses: NodeAddresses;
  }) {
    this.manager = parts.manager;
    this.#server = parts.server;
    this.#options = parts.options;
    this.addresses = parts.addresses;
  }

  /** The advertised address. */
  get address(): HostPort {
    return addressOf(this.addresses);
  }

  async close(): Promise<void> {
    // The server stays up until leadership has been transferred.
    await this.manager.close();
    this.#server.close();
    this.#options.peers?.takeBack();
  }

  /** Deletes the manager's state after a demotion. */
  async removeState(): Promise<void> {
    await keepImages(this.#options, this.manager.store.committed);
    await rm(managerFolder(this.#options.dataDir), { recursive: true, force: true });
  }
}

/** @returns the port */
async function listenOn(server: RpcServer, address: HostPort): Promise<number> {
  try {
    return await server.listen(address);
  } catch (error) {
    throw await explainListenError(error, address);
  }
}

/**
 * Other managers send what is missing. The only one would continue with an empty cluster.
 * @throws FailedPreconditionError
 */
function requireState({ isOnlyManager, store }: Manager, folder: string): void {
  if (!isOnlyManager || store.committed.cluster() !== undefined) return;
  throw new FailedPreconditionError(
    `the state of the cluster is missing from ${folder}, and this host knows of no other manager. ` +
      "If there is one, delete the directory: the others send the state again. Otherwise restore it from a copy, " +
      "or move the data directory away, start skepd, and use swarm restore with a backup.",
  );
}

function addressOf({ advertise, found = "", listen }: NodeAddresses): HostPort {
  return advertise ?? { host: found, port: listen.port };
}

/** Empty while the address is unknown. */
function formatIfKnown(address: HostPort): string {
  return address.host === "" ? "" : formatHostPort(address);
}

/**
 * @param need `optional`: with several candidate addresses, the other managers detect which one
 *   this host connects from.
 * @throws InvalidArgumentError
 */
function withHost(addresses: NodeAddresses, need: "required" | "optional"): NodeAddresses {
  try {
    return { ...addresses, found: managerAdvertiseHost(addresses, interfaceAddresses()) };
  } catch (error) {
    if (need === "required" || !(error instanceof ClusterError)) throw error;
    return addresses;
  }
}

/**
 * Replaces port 0 by the port that the system chose. It is stored, so that a restart uses the same
 * one.
 */
function withPort(addresses: NodeAddresses, port: number): NodeAddresses {
  const { listen, advertise } = addresses;
  return {
    ...addresses,
    listen: { ...listen, port },
    ...(advertise?.port === 0 && { advertise: { ...advertise, port } }),
  };
}
