/**
 * This host as a node of a cluster: a worker always, and a manager while it has that role. Created
 * when the host creates or joins a cluster or restarts; closed when it stops or leaves.
 */
import { join } from "node:path";

import type { ManagerAddress } from "../manager/consensus/membership/manager-list.js";
import type { Manager, ManagerOptions } from "../manager/manager.js";
import { runConcurrently } from "../shared/async/run-concurrently.js";
import { EngineUnavailableError } from "../shared/errors/engine-errors.js";
import type { NodeId } from "../shared/model/ids.js";
import type { NodeRole } from "../shared/model/node.js";
import type { TrustedRoots } from "../shared/model/trusted-roots.js";
import { formatHostPort } from "../shared/rpc/host-port.js";
import { NodeRemovedError } from "../worker/agent/agent-errors.js";
import type { AttachmentReconciler } from "../worker/agent/attachment-reconciler.js";
import { TaskDb } from "../worker/agent/task-db.js";
import { answerProbes } from "../worker/witness/answer-probes.js";
import { interfaceAddresses, selfAddress } from "./addresses/addresses.js";
import { followAddresses, movedAddresses, withOrigins } from "./addresses/follow-addresses.js";
import { ownPorts, type ServedAddresses } from "./addresses/own-ports.js";
import { watchAddresses } from "./addresses/watch-addresses.js";
import { ManagerRole } from "./as-manager/manager-role.js";
import { FormerEngine } from "./as-worker/former-engine.js";
import { type LeaveManner, Worker } from "./as-worker/worker.js";
import type { WorkerOptions } from "./as-worker/worker-options.js";
import { removeClusterState } from "./data-folder/delete-cluster-state.js";
import { keepImages } from "./data-folder/keep-images.js";
import { type NodeSettings, writeNodeSettings } from "./data-folder/node-settings.js";
import type { DaemonFeature } from "./features.js";
import type { NodeIdentity } from "./identity/identity.js";
import { RootFollower } from "./identity/root-follower.js";
import { reportLocked } from "./manager-calls/lock-reporter.js";
import { ManagerClient, type ManagerClientOptions } from "./manager-calls/manager-client.js";
import { PeerServer } from "./peer-server.js";

export interface ClusterNodeOptions
  extends
    Omit<
      WorkerOptions,
      | "address"
      | "client"
      | "dataPath"
      | "engine"
      | "features"
      | "managers"
      | "onRole"
      | "onRoots"
      | "ownPorts"
      | "peers"
      | "probePort"
      | "storage"
    >,
    Pick<ManagerClientOptions, "callTimeout">,
    ServedAddresses,
    Pick<
      ManagerOptions,
      "amend" | "answerRequest" | "founding" | "imageLimitBytes" | "newNode" | "newRoot" | "onFatal"
    > {
  readonly features: readonly DaemonFeature[];
  /** `host:port` of managers from the command line, in addition to the known ones. */
  readonly managers: readonly string[];
  readonly settings: NodeSettings;
  /** `first`: the host has just joined, and its role takes effect before the join completes. */
  readonly entry: "first" | "again";
  /**
   * Called when the cluster has removed this node. The object stays usable until `leave` is done.
   */
  readonly onRemoved: (node: ClusterNode) => void;
  /** Called when the host has a new address. A node follows it when it starts. */
  readonly onMoved: (node: ClusterNode) => void;
}

const MANAGER_WITHOUT_STATE =
  "this manager has no state, and requests it from the other managers; " +
  'if there are none, use "skep swarm leave --force", then "skep swarm restore" with a backup';

const LOCKED =
  "this manager is locked: its tasks run on, and it takes part in the cluster again after " +
  '"skep swarm unlock"';

export class ClusterNode {
  readonly #options: ClusterNodeOptions;
  readonly #client: ManagerClient;
  readonly #peers: PeerServer;
  readonly #role: ManagerRole;
  readonly #rootFollower: RootFollower;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>[] = [];
  #settings: NodeSettings;
  #worker: Worker | undefined;
  /** Set while the engine that was used before may still have tasks of this node. */
  #formerEngine: FormerEngine | undefined;

  /**
   * Resolves once the manager, if any, serves requests and the agent runs.
   * @throws DamagedLogError, StorageFailedError, UnavailableError (cannot listen on the address)
   */
  static async start(options: ClusterNodeOptions): Promise<ClusterNode> {
    const node = new ClusterNode(options);
    try {
      await node.#start();
      return node;
    } catch (error) {
      await node.close();
      throw error;
    }
  }

  private constructor(options: ClusterNodeOptions) {
    const { clock, identity, logger } = options;
    this.#options = options;
    this.#settings = options.settings;
    this.#client = new ManagerClient({
      identity,
      addresses: () => [...(this.#worker?.managers ?? []), ...this.#firstManagers],
      localManager: () => this.manager,
      callTimeout: options.callTimeout,
      clock,
      logger,
    });
    this.#rootFollower = new RootFollower({
      clock,
      identity,
      logger,
      requestRenewal: (request) => this.#client.requestRenewal(request),
      random: options.random.fork("root"),
    });
    this.#peers = new PeerServer({
      identity,
      listen: () => this.#settings.addresses.listen,
      onChange: () => this.#worker?.hostChanged(),
      clock,
      logger: logger.child({ part: "rpc" }),
    });
    // `founding` is dropped: a node that is promoted again joins the cluster instead of creating another.
    const { founding: _founding, ...roleOptions } = options;
    this.#role = new ManagerRole({
      ...roleOptions,
      client: this.#client,
      peers: this.#peers,
      settings: () => this.#settings,
      stopping: this.#stopping.signal,
      onPromoted: (settings) => this.#save(settings),
    });
  }

  /** Resolves with the first session since the start. */
  get firstSession(): Promise<void> {
    return this.#worker?.firstSession ?? Promise.resolve();
  }

  /** Absent until the manager, if any, serves requests. */
  get worker(): Worker | undefined {
    return this.#worker;
  }

  /** Absent where containers cannot be attached to cluster networks. */
  get attachments(): AttachmentReconciler | undefined {
    return this.#worker?.attachments;
  }

  /** Absent on a worker. */
  get manager(): Manager | undefined {
    return this.#role.manager;
  }

  get settings(): NodeSettings {
    return this.#settings;
  }

  get identity(): NodeIdentity {
    return this.#options.identity;
  }

  /** Address of this host in the cluster, without a port; empty while unknown. */
  get address(): string {
    return this.#advertisedHost ?? this.#worker?.localAddress ?? "";
  }

  /** Known managers. A worker does not know their node ids. */
  get managers(): readonly ManagerAddress[] {
    if (this.manager !== undefined) return this.manager.managers;
    const addresses = this.#worker?.managers ?? this.#settings.managers;
    return addresses.map((address) => ({ nodeId: "" as NodeId, address }));
  }

  /** See `Agent.engineCheckAgeMs`. */
  get engineCheckAgeMs(): number {
    return this.#worker?.engineCheckAgeMs ?? 0;
  }

  /** The manager does not run, because autolock has locked its files; tasks run on. */
  get isLocked(): boolean {
    return this.identity.isLocked;
  }

  /** The managers respond, but have no such node. */
  get isUnknown(): boolean {
    return this.#worker?.isUnknown ?? false;
  }

  /** See `Worker.drainRouter`. */
  async drainRouter(): Promise<void> {
    await this.#worker?.drainRouter();
  }

  /** See `Worker.beforeShutdown`. */
  async beforeShutdown(): Promise<void> {
    await this.#worker?.beforeShutdown();
  }

  /** Stops all components. Tasks keep running. */
  async close(): Promise<void> {
    await this.#stopLoops("skepd is shutting down");
    await this.#role.close();
  }

  /** Must follow `close`, so that no session makes the node ready again, and another manager leads. */
  async reportShutdown(): Promise<void> {
    if (!this.isLocked) await this.#client.reportShutdown();
  }

  /**
   * Stops and removes this host's tasks, then deletes the cluster state.
   * @param options.manner `removed`: the cluster has already removed the node. `forced`: continue
   *   even if tasks cannot be stopped.
   * @throws EngineUnavailableError the tasks cannot be stopped; the call can be repeated.
   */
  async leave({
    manner,
    signal,
  }: {
    readonly manner: LeaveManner;
    readonly signal: AbortSignal;
  }): Promise<void> {
    await this.#stopLoops("this host leaves the cluster");
    if (manner !== "removed") await this.#role.resign(signal);
    const former = await this.#formerEngine?.remove(signal);
    if (former === "failed" && manner !== "forced")
      throw new EngineUnavailableError("the tasks in this host's former engine cannot be stopped");
    await this.#worker?.leave(manner, signal);
    const mustReport = this.manager === undefined && !this.isLocked && manner !== "removed";
    if (mustReport) await this.#client.reportLeave();
    await this.close();
    await keepImages(this.#options);
    await removeClusterState(this.#options.dataDir);
  }

  async #start(): Promise<void> {
    const { entry, founding, identity, logger } = this.#options;
    this.#followAddresses();
    if (identity.isLocked) logger.warn({}, LOCKED);
    else if (identity.node.role === "manager") {
      // A manager that has lost its state waits until the others report its role: it may have been
      // demoted.
      const isManager = entry === "first" || (await this.#role.hasState());
      if (!isManager) logger.warn({}, MANAGER_WITHOUT_STATE);
      else this.#settings = await this.#role.start(this.#settings, founding);
    }
    await this.#save(this.#settings);
    const { clock, dataDir } = this.#options;
    const { addresses, engine, formerEngine } = this.#settings;
    const advertised = this.#advertisedHost;
    const options = {
      ...this.#options,
      engine,
      ...(addresses.dataPath && { dataPath: addresses.dataPath }),
      client: this.#client,
      probePort: (addresses.advertise ?? addresses.listen).port,
      ownPorts: ownPorts(addresses, this.#options),
      managers: this.#firstManagers,
      ...(this.manager && { preferredManagers: this.#options.managers }),
      ...(advertised !== undefined && { address: advertised }),
      onRole: (role: NodeRole) => {
        this.#role.setDesiredRole(role);
      },
      onRoots: (roots: TrustedRoots) => {
        this.#rootFollower.follow(roots);
      },
    };
    const storage = new TaskDb({ folder: join(dataDir, "worker"), clock, logger });
    this.#worker = new Worker({ ...options, peers: this.#peers, storage });
    if (formerEngine !== undefined) {
      const onRemoved = (): Promise<void> => this.#forgetFormerEngine();
      this.#formerEngine = new FormerEngine({ ...options, engine: formerEngine, onRemoved });
    }
    this.#runLoops(this.#worker);
  }

  #followAddresses(): void {
    const { addresses } = this.#settings;
    const interfaces = interfaceAddresses();
    for (const [former, address] of movedAddresses(addresses, interfaces))
      this.#options.logger.warn({ former, address }, "following the new address of this host");
    this.#settings = { ...this.#settings, addresses: followAddresses(addresses, interfaces) };
  }

  #runLoops(worker: Worker): void {
    const { clock, identity, logger, onFatal, onMoved, onRemoved, random } = this.#options;
    const { signal } = this.#stopping;
    const working = this.#work(worker, signal).catch((error: unknown) => {
      if (!(error instanceof NodeRemovedError)) throw error;
      onRemoved(this);
    });
    const managers = (): readonly string[] => worker.managers;
    const maintaining = identity.isLocked
      ? reportLocked({ identity, managers, clock }, signal)
      : identity.renewPeriodically({
          requestRenewal: (request) => this.#client.requestRenewal(request),
          clock,
          random: random.fork("renewal"),
          logger,
          signal,
        });
    const following = [this.#role, this.#rootFollower].map((part) => part.run(signal));
    // A server needs the private key. Unlocking starts the node again.
    if (!identity.isLocked) following.push(this.#peers.run(signal));
    const { listen } = this.#settings.addresses;
    const answering = answerProbes({ nodeId: identity.node.nodeId, listen, logger }, signal);
    const watching = watchAddresses(
      { clock, addresses: () => this.#settings.addresses, onMoved: () => onMoved(this) },
      signal,
    );
    for (const loop of [working, maintaining, answering, watching, ...following]) {
      this.#running.push(loop.catch(onFatal));
    }
  }

  /** No task starts while the former engine may still run one for the same slot, if it responds. */
  async #work(worker: Worker, signal: AbortSignal): Promise<void> {
    await this.#formerEngine?.remove(signal);
    await runConcurrently(signal, [
      (until) => worker.run(until),
      async (until) => await this.#formerEngine?.removeWhenAvailable(until),
    ]);
  }

  async #forgetFormerEngine(): Promise<void> {
    this.#formerEngine = undefined;
    const { formerEngine: _removed, ...settings } = this.#settings;
    await this.#save(settings);
  }

  async #stopLoops(reason: string): Promise<void> {
    this.#stopping.abort(new Error(reason));
    await Promise.allSettled(this.#running);
  }

  /** The host that the user has set or, on a manager, the one that was detected. */
  get #advertisedHost(): string | undefined {
    return this.#role.local?.address.host ?? this.#settings.addresses.advertise?.host;
  }

  /** `host:port` of managers to try first, the local one before the others. */
  get #firstManagers(): readonly string[] {
    const isManager = this.#role.local !== undefined;
    const own = isManager ? [formatHostPort(selfAddress(this.#settings.addresses.listen))] : [];
    return [...new Set([...own, ...this.#settings.managers, ...this.#options.managers])];
  }

  async #save(settings: NodeSettings): Promise<void> {
    const addresses = withOrigins(settings.addresses, interfaceAddresses());
    this.#settings = { ...settings, addresses };
    await writeNodeSettings(this.#options.dataDir, this.#settings);
  }
}
