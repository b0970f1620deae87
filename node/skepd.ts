/**
 * The daemon of one host: cluster node and public API. The API is served outside a cluster too,
 * since `swarm init` arrives through it.
 */
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";

import type { ApiHost } from "../manager/api/api-host.js";
import { notAManager, notInSwarm, swarmLocked } from "../manager/api/core/not-a-manager.js";
import type { RemoteListener } from "../manager/api/remote-listener.js";
import { type ApiServer, createApiServer } from "../manager/api/server.js";
import type { Manager } from "../manager/manager.js";
import { EngineClient } from "../shared/engine/engine-client.js";
import { ClusterError, NoLeaderError } from "../shared/errors/cluster-error.js";
import type { Measurements } from "../shared/metrics/measurements.js";
import type { HostPort } from "../shared/rpc/host-port.js";
import { interfaceAddresses } from "./addresses/addresses.js";
import { apiNames } from "./addresses/api-names.js";
import type { AutomaticJoin, JoinAutomation } from "./automatic-join/automatic-join.js";
import { type DataLock, lockDataDir } from "./data-folder/data-lock.js";
import { EngineSelection, type EngineSelectionOptions } from "./engine/engine-selection.js";
import { FEATURES } from "./features.js";
import { NodeLifecycle, type NodeLifecycleOptions } from "./lifecycle/node-lifecycle.js";
import { MetricsServer } from "./monitoring/metrics-server.js";
import { Monitoring } from "./monitoring/monitoring.js";
import type { ActivatedSocket } from "./systemd/activated-socket.js";

/** The agent checks its engine every two seconds, and waits for an answer for three. */
const ENGINE_CHECK_AGE_MAX_MS = 30_000;

export interface SkepdOptions
  extends
    Omit<
      NodeLifecycleOptions,
      "answerRequest" | "engine" | "features" | "measurements" | "network" | "selectEngine"
    >,
    EngineSelectionOptions {
  readonly measurements: Measurements;
  /** Where metrics are also served over TCP; default: nowhere. */
  readonly metricsAddress?: HostPort | undefined;
  /** Where managers also serve the API over TCP, and further names of this host for its clients. */
  readonly remoteApi?: { readonly address: HostPort; readonly names: readonly string[] };
  /** Joins or creates a cluster by itself. */
  readonly automaticJoin?: AutomaticJoin;
  readonly activatedSocket?: ActivatedSocket | undefined;
}

export class Skepd {
  readonly #options: SkepdOptions;
  readonly #membership: NodeLifecycle;
  readonly #api: ApiServer;
  readonly #lock: DataLock;
  readonly #selection: EngineSelection;
  readonly #monitoring: Monitoring;
  #metrics: MetricsServer | undefined;
  #remoteApi: RemoteListener | undefined;
  #joining: JoinAutomation | undefined;

  /**
   * Resolves once the API is served and a node of a cluster has resumed.
   * @throws FailedPreconditionError, UnavailableError, DamagedLogError with a message for the user.
   */
  static async start(options: SkepdOptions): Promise<Skepd> {
    const { clock, dataDir, engineSocket, hostname, logger, random, socketPath } = options;
    const lock = await lockDataDir(dataDir);
    logger.info({ dataDir, socketPath }, "starting");
    const selection = new EngineSelection(options);
    const selected = await selection.selectAtStart();
    const parts: { api?: ApiServer } = {};
    const { measurements } = options;
    const membership = new NodeLifecycle({
      ...options,
      ...selected,
      features: FEATURES,
      selectEngine: () => selection.selectAtEntry(),
      answerRequest: (request) => {
        if (parts.api === undefined) throw new NoLeaderError("this manager is starting");
        return parts.api.handleForwarded(request);
      },
    });
    const monitoring = new Monitoring({
      membership,
      features: FEATURES,
      measurements,
      clock,
      logger,
    });
    const host: ApiHost = {
      hostname,
      ...(options.genericResources !== undefined &&
        options.genericResources.length > 0 && { genericResources: options.genericResources }),
      swarm: membership,
      manager: () => managerOf(membership),
      networks: () => membership.node?.worker?.networks ?? [],
      attachments: () => membership.node?.attachments,
      monitoring,
      get engineSocket() {
        return selection.kind === "docker" ? engineSocket : undefined;
      },
    };
    const apiLogger = logger.child({ part: "api" });
    const api = createApiServer({
      features: FEATURES,
      host,
      clock,
      random,
      logger: apiLogger,
      measurements,
    });
    parts.api = api;
    const skepd = new Skepd(options, { membership, api, lock, selection, monitoring });
    try {
      await membership.resume();
      await listen(api, options);
      if (options.metricsAddress !== undefined)
        skepd.#metrics = await MetricsServer.listen(options.metricsAddress, monitoring);
      skepd.#remoteApi = await listenRemotely(api, membership, options);
      const { automaticJoin } = options;
      if (automaticJoin !== undefined) {
        const { JoinAutomation: Automation } = await import("./automatic-join/automatic-join.js");
        skepd.#joining = new Automation({ ...options, ...automaticJoin, lifecycle: membership });
      }
      return skepd;
    } catch (error) {
      await skepd.close();
      throw error;
    }
  }

  private constructor(
    options: SkepdOptions,
    parts: {
      readonly membership: NodeLifecycle;
      readonly api: ApiServer;
      readonly lock: DataLock;
      readonly selection: EngineSelection;
      readonly monitoring: Monitoring;
    },
  ) {
    this.#options = options;
    this.#membership = parts.membership;
    this.#api = parts.api;
    this.#lock = parts.lock;
    this.#selection = parts.selection;
    this.#monitoring = parts.monitoring;
  }

  /**
   * Whether the API responds and the agent still checks its engine; an engine that does not respond
   * makes no difference. For a watchdog.
   * @param limitMs time for the response
   */
  async isAlive(limitMs: number): Promise<boolean> {
    const { clock, socketPath } = this.#options;
    const checkAgeMs = this.#membership.node?.engineCheckAgeMs ?? 0;
    if (checkAgeMs > ENGINE_CHECK_AGE_MAX_MS) return false;
    try {
      // Skep's API is an engine's API.
      await new EngineClient(() => socketPath, clock).versions(limitMs);
      return true;
    } catch (error) {
      if (error instanceof ClusterError) return false;
      throw error;
    }
  }

  /**
   * Stops the daemon. Tasks keep running.
   * @param ending `host`: the host shuts down, which is reported to the managers
   */
  async close(ending: "daemon" | "host" = "daemon"): Promise<void> {
    if (ending === "host") await this.#membership.node?.beforeShutdown();
    await this.#metrics?.close();
    this.#monitoring.close();
    await this.#joining?.close();
    await this.#remoteApi?.close();
    await this.#api.close();
    await this.#membership.close(ending);
    this.#selection.release();
    this.#lock.release();
  }
}

/** Listens on both sockets if systemd opened another one than `--socket` names. */
async function listen(
  api: ApiServer,
  { activatedSocket, socketPath }: SkepdOptions,
): Promise<void> {
  if (activatedSocket !== undefined) await api.listen({ fd: activatedSocket.fd });
  if (activatedSocket?.path === socketPath) return;
  await mkdir(dirname(socketPath), { recursive: true });
  await api.listen({ path: socketPath });
}

async function listenRemotely(
  api: ApiServer,
  membership: NodeLifecycle,
  { clock, hostname, logger, remoteApi }: SkepdOptions,
): Promise<RemoteListener | undefined> {
  if (remoteApi === undefined) return undefined;
  const { RemoteListener: Listener } = await import("../manager/api/remote-listener.js");
  return await Listener.listen(remoteApi.address, {
    api,
    manager: () => managerOf(membership),
    names: () => apiNames([hostname, ...remoteApi.names], interfaceAddresses()),
    clock,
    logger: logger.child({ part: "api" }),
  });
}

function managerOf({ node }: NodeLifecycle): Manager {
  if (node === undefined) throw notInSwarm();
  if (node.isLocked) throw swarmLocked();
  if (node.manager === undefined) {
    throw notAManager(node.managers.map(({ address }) => address));
  }
  return node.manager;
}
