/**
 * This host as a worker: the engine that runs its tasks, its part of the cluster's networks, the
 * users' containers on them, and the agent.
 */
import { join } from "node:path";

import { runConcurrently } from "../../shared/async/run-concurrently.js";
import { onAbort } from "../../shared/async/signals.js";
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { EngineHealth } from "../../shared/model/engine-health.js";
import type { OverlayNetwork } from "../../shared/model/node-networks.js";
import type { Logger } from "../../shared/ports/logger.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import { Agent } from "../../worker/agent/agent.js";
import type { AttachmentReconciler } from "../../worker/agent/attachment-reconciler.js";
import { directoryFile } from "../../worker/agent/directory-file.js";
import { dispatcherConnector, reachHost } from "../../worker/agent/dispatcher-client.js";
import type { SessionState } from "../../worker/agent/manager-sessions.js";
import type { ApiSocket } from "../../worker/api-socket/api-socket.js";
import { ContainerApi } from "../../worker/container-api/container-api.js";
import { TunnelConnector } from "../../worker/container-api/tunnel-connector.js";
import { reportUsage } from "../../worker/container-api/usage-report.js";
import { Isolator } from "../../worker/drill/isolator.js";
import type { UsageSource } from "../../worker/engine/engine.js";
import { ClusterImages } from "../../worker/images/cluster-images.js";
import { ImageRequests } from "../../worker/images/image-requests.js";
import { ServiceUsage } from "../../worker/metrics/core/service-usage.js";
import type { WorkerFigures } from "../../worker/metrics/core/worker-metrics.js";
import type { HostNetwork } from "../../worker/network/host-network.js";
import { Kernel } from "../../worker/network/kernel/kernel.js";
import { ListeningPorts } from "../../worker/network/listening-ports.js";
import type { HostProtection } from "../../worker/protection/host-protection.js";
import { Keepalived } from "../../worker/routes/floating/keepalived.js";
import { withKeepalived } from "../../worker/routes/floating/keepalived-engine.js";
import { Router } from "../../worker/routes/router.js";
import { withRouter } from "../../worker/routes/router-engine.js";
import { VolumeHolds } from "../../worker/volumes/volume-holds.js";
import type { VolumeServer } from "../../worker/volumes/volume-server.js";
import { probeNode } from "../../worker/witness/probe-node.js";
import type { NodeIdentity } from "../identity/identity.js";
import { createAttachments, networkStateHandler } from "./create-attachments.js";
import { createDiskGuard, type GuardParts } from "./create-disk-guard.js";
import { createDiskMonitor, type DiskParts } from "./create-disk-monitor.js";
import { createEngine, type HostEngine } from "./create-engine.js";
import { createLogs, type LogParts } from "./create-logs.js";
import { createNetwork } from "./create-network.js";
import { createProtection } from "./create-protection.js";
import { createVolumeServer } from "./create-volume-server.js";
import type { WorkerOptions } from "./worker-options.js";

/** Managers wait no longer for what the tasks use. */
const USAGE_TIMEOUT_MS = 3_000;

export type LeaveManner = "requested" | "forced" | "removed";

export class Worker {
  /**
   * Resolves with the first session since the start: by then the managers have this node's
   * description.
   */
  readonly firstSession: Promise<void>;
  /** Attaches users' containers to cluster networks. Absent where that is unsupported. */
  readonly attachments: AttachmentReconciler | undefined;
  readonly #identity: NodeIdentity;
  readonly #logger: Logger;
  /** Absent where this host does not support cluster networks. */
  readonly #network: HostNetwork | undefined;
  readonly #apiSocket: ApiSocket | undefined;
  readonly #disk: DiskParts;
  readonly #guard: GuardParts;
  /** Absent where no published port is redirected. */
  readonly #listening: ListeningPorts | undefined;
  /** Absent where this host does not support cluster networks. */
  readonly #router: Router | undefined;
  readonly #keepalived: Keepalived;
  readonly #isolator: Isolator;
  readonly #protection: HostProtection;
  readonly #agent: Agent;
  readonly #logs: LogParts;
  readonly #tunnels: TunnelConnector;
  /** Absent if tasks run as processes, because those have no volumes. */
  readonly #volumes: VolumeServer | undefined;
  readonly #usageSource: UsageSource;
  readonly #usage = new ServiceUsage();
  #onFirstSession: () => void = () => undefined;
  #localAddress = "";

  constructor(options: WorkerOptions) {
    const { client, clock, dataDir, engine: kind, engineSocket, hostname, identity } = options;
    const { logger, network: capability, socketPath } = options;
    const { clusterId, nodeId } = identity.node;
    this.#identity = identity;
    this.#logger = logger;
    this.firstSession = new Promise((resolve) => (this.#onFirstSession = resolve));
    const kernel = new Kernel({ path: options.programPath });
    const network = createNetwork({ ...options, capability, kernel, nodeId });
    this.#network = network;
    this.#listening =
      network &&
      new ListeningPorts(
        clock,
        () => this.#agent.hostChanged(),
        () => network.desired?.ports ?? [],
      );
    this.#isolator = new Isolator({ ...options, kernel: network && kernel });
    this.#router = network && this.#createRouter(options, kernel);
    this.#keepalived = new Keepalived({ nodeId, kernel, clock, logger });
    const clusterImages = this.#createClusterImages(options);
    this.#protection = createProtection(options, () => this.#agent);
    const host = createEngine(kind, {
      confiner: this.#protection,
      clusterImages,
      identity: { clusterId, nodeId, hostname },
      engineSocket,
      socketPath,
      dataDir,
      network: capability,
      privilegedTasks: options.privilegedTasks,
      ...(network && { plane: network }),
      onVolumesChanged: () => this.#agent.hostChanged(),
      clock,
      logger,
      ...(options.measurements && { measurements: options.measurements }),
    });
    const { apiSocket, attachedContainers, engine } = host;
    this.#apiSocket = apiSocket;
    this.#logs = createLogs(options, host, () => this.engineHealth);
    this.#disk = createDiskMonitor({
      ...options,
      logs: this.#logs.archive,
      host,
      onChange: () => this.#agent.hostChanged(),
    });
    this.#guard = createDiskGuard(options, host, () => this.#agent);
    this.#usageSource = engine;
    this.attachments = createAttachments({
      nodeId,
      attachedContainers,
      network,
      callManagers: (ask) => client.call(ask),
      clock,
      random: options.random.fork("attachments"),
      logger,
    });
    const containerApi = this.#createContainerApi(options, host, clusterImages);
    this.#tunnels = new TunnelConnector({
      identity,
      clock,
      accept: (socket) => containerApi.accept(socket),
    });
    const holds = new VolumeHolds({ clock });
    const copying = { ...options, logs: this.#logs.keeper, guard: this.#guard.guard };
    this.#volumes = createVolumeServer(copying, host, holds, (id) => this.#agent.isShutDown(id));
    this.#agent = this.#createAgent(options, host, holds);
  }

  /** `host:port` of the managers that the cluster reported last. */
  get managers(): readonly string[] {
    return this.#agent.managers;
  }

  /** The cluster networks that this host serves. */
  get networks(): readonly OverlayNetwork[] {
    return this.#network?.desired?.networks ?? [];
  }

  /** Local address of the last connection to a manager; empty before the first one. */
  get localAddress(): string {
    return this.#localAddress;
  }

  /** See `Agent.engineCheckAgeMs`. */
  get engineCheckAgeMs(): number {
    return this.#agent.engineCheckAgeMs;
  }

  /** The managers respond, but have no such node. */
  get isUnknown(): boolean {
    const { state } = this.#agent;
    return state.kind === "searching" && state.node === "unknown";
  }

  get serviceWithMinimum(): string | undefined {
    return this.#agent.serviceWithMinimum;
  }

  get session(): SessionState {
    return this.#agent.state;
  }

  /** Undefined before the engine was asked for the first time. */
  get engineHealth(): EngineHealth | undefined {
    return this.#agent.engineHealth;
  }

  /** Reads the figures for metrics. What does not answer before `signal` aborts is left out. */
  async readFigures(signal: AbortSignal): Promise<WorkerFigures> {
    const engineAnswers = this.engineHealth?.kind === "answers";
    const [usages, dns] = await Promise.all([
      // An engine that hangs must not delay the metrics that say so.
      engineAnswers
        ? this.#usageSource.readUsage(signal).catch((error: unknown) => {
            this.#logger.debug({ error }, "cannot read the usage of tasks");
            return undefined;
          })
        : undefined,
      this.#network?.dnsServer.readStatistics(),
    ]);
    const services =
      usages && this.#usage.update(usages, (taskId) => this.#agent.serviceOf(taskId));
    return {
      isConnected: this.session.kind === "connected",
      engineAnswers,
      routes: await this.#router?.traffic.readTotals(),
      ...(services && { services }),
      ...(dns !== undefined && { dns }),
    };
  }

  /**
   * Runs the worker until `signal` aborts. Its tasks keep running after that.
   * @throws NodeRemovedError the cluster has removed this node.
   */
  async run(signal: AbortSignal): Promise<void> {
    await this.#apiSocket?.resume();
    const unsubscribe = this.#identity.onRenewed(() => this.#agent.hostChanged());
    onAbort(signal, unsubscribe);
    await runConcurrently(signal, [
      (until) => this.#agent.run({ signal: until }),
      async (until) => await this.#network?.run(until),
      async (until) => await this.attachments?.run(until),
      (until) => this.#logs.publisher.run(until),
      (until) => this.#logs.keeper.run(until),
      (until) => this.#tunnels.run(until),
      (until) => this.#isolator.run(until),
      async (until) => await this.#volumes?.run(until),
      (until) => this.#keepalived.run(until),
      (until) => this.#protection.run(until),
      (until) => this.#disk.run(until),
      async (until) => await this.#listening?.run(until),
      async (until) => await this.#router?.run(until),
      async (until) => await this.#router?.drain.run(until),
      async (until) => await this.#router?.health.run(until),
      async (until) => await this.#router?.traffic.run(until),
    ]);
  }

  /** Sends visitors to other hosts before this one shuts down or leaves. Only while `run` is active. */
  async drainRouter(): Promise<void> {
    await this.#router?.health.beforeDeparture();
  }

  /**
   * Disconnects users' containers, stops and removes all tasks, then removes the networks. Not
   * while `run` is active.
   * @param manner `forced`: continue even if tasks cannot be stopped.
   * @throws EngineUnavailableError the tasks cannot be stopped; the call can be repeated.
   */
  async leave(manner: LeaveManner, signal: AbortSignal): Promise<void> {
    this.#network?.clearDesired();
    try {
      await this.attachments?.disconnectAll(signal);
      await this.#agent.leave({ signal });
    } catch (error) {
      if (manner !== "forced") throw error;
      this.#logger.warn({ error }, "forced leave: this host's tasks were not stopped");
    }
    await this.#apiSocket?.remove();
    try {
      await this.#network?.removeAll();
    } catch (error) {
      // Leftovers are harmless, so a failure does not prevent leaving.
      this.#logger.warn({ error }, "some cluster networks could not be removed");
    }
  }

  #createClusterImages({ client, identity, random }: WorkerOptions): ClusterImages {
    return new ClusterImages({
      identity,
      managers: () => this.managers,
      ownRegistry: (digest) => client.ownRegistry(digest),
      random: random.fork("images"),
    });
  }

  #createContainerApi(
    { clock, engineSocket, features, logger }: WorkerOptions,
    host: HostEngine,
    clusterImages: ClusterImages,
  ): ContainerApi {
    const client = new EngineClient(() => engineSocket, clock);
    const { built } = this.#disk;
    const images =
      built && new ImageRequests(client, clusterImages, { built, confiner: host.confiner, logger });
    const context = {
      engine: host.engine,
      tasks: () => this.#agent.tasks,
      router: this.#router,
      clock,
      logger,
    };
    const jsonRoutes = new Map(features.flatMap((each) => [...(each.nodeRoutes?.(context) ?? [])]));
    return new ContainerApi(
      host.containerRequests,
      () =>
        reportUsage(host.engine, this.#disk.monitor, clock, AbortSignal.timeout(USAGE_TIMEOUT_MS)),
      this.#isolator,
      { images, jsonRoutes, router: this.#router, room: this.#guard.requests },
    );
  }

  #createRouter({ clock, identity, logger, probePort }: WorkerOptions, kernel: Kernel): Router {
    return new Router({
      nodeId: identity.node.nodeId,
      kernel,
      networks: () => this.networks,
      managers: () => this.managers,
      isManager: () => identity.node.role === "manager",
      probePort,
      isRetired: (taskId) => this.#agent.isRetired(taskId),
      report: (report) => this.#agent.reportRouter(report),
      chooseTasks: (choice) => this.#network?.chooseTasks(choice),
      clock,
      logger: logger.child({ part: "router" }),
    });
  }

  #createAgent(options: WorkerOptions, { volumes }: HostEngine, holds: VolumeHolds): Agent {
    const { address, clock, dataDir, genericResources, hostname, identity } = options;
    const { logger, managers, onRole, onRoots, random, storage } = options;
    const router = this.#router;
    const { engine } = this.#guard;
    return new Agent({
      engine: router ? withRouter(withKeepalived(engine, this.#keepalived), router, clock) : engine,
      onRoutes: (table) => {
        router?.setTable(table);
        this.#keepalived.setGroups(table.floating);
      },
      hostname,
      ...(genericResources && { generics: genericResources }),
      release: { Version: SKEP_VERSION, StateFormat: STATE_FORMAT, SwitchesEncryption: true },
      disk: () => this.#disk.monitor.description,
      rebootDueSince: () => this.#disk.reboot.dueSince,
      ports: () => ({
        Own: [...options.ownPorts],
        ...(this.#listening && { Listening: [...this.#listening.current] }),
      }),
      protection: this.#protection,
      tls: () => identity.tls,
      ...(volumes && { volumes: () => volumes.reported }),
      directories: directoryFile(
        join(dataDir, "directories.json"),
        identity.node.clusterId,
        logger,
      ),
      holds,
      managers,
      preferredManagers: options.preferredManagers,
      connect: dispatcherConnector({ kind: "member", identity }, clock),
      ...(address !== undefined && { address }),
      checkReachable: async (manager, until) => {
        this.#localAddress = await reachHost(manager, until);
      },
      onState: ({ kind }) => {
        if (kind !== "connected") return;
        options.measurements?.sessions.inc();
        this.#onFirstSession();
      },
      onLeader: (responsiveness) => router?.health.partition.setLeader(responsiveness),
      witness: {
        port: options.probePort,
        probe: async (probe) => {
          const reach = await probeNode(probe, clock);
          if (!reach.hostAnswers) router?.health.partition.check();
          return reach;
        },
      },
      onRole,
      onRoots,
      logs: this.#logs.keeper,
      onConnectLogs: (target) => this.#logs.publisher.connect(target),
      onConnectTunnel: (target) => this.#tunnels.connect(target),
      ...(this.#volumes && { onConnectVolume: (target) => this.#volumes?.connect(target) }),
      ...(this.#network && {
        networks: networkStateHandler(this.#network, this.attachments, router),
      }),
      storage,
      clock,
      random: random.fork("agent"),
      logger,
    });
  }
}
