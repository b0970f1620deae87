/**
 * Implements `swarm init`, `join` and `leave` for this host. One operation at a time; a failed one
 * leaves the host as it was.
 *
 * The code of a node is loaded when the host enters a cluster or resumes: it is half of `skepd`.
 */
import type { LocalNodeStatus, RestoreSteps, SwarmLifecycle } from "../../manager/api/api-host.js";
import { swarmLocked } from "../../manager/api/core/not-a-manager.js";
import { checkSameDataPath } from "../../manager/api/swarm/core/check-swarm.js";
import type { SwarmInitRequest, SwarmJoinRequest } from "../../shared/docker-api/swarm-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { dataPathOf } from "../../shared/model/cluster.js";
import type { NodeId } from "../../shared/model/ids.js";
import {
  addressesAfterRestart,
  addressesOfNewCluster,
  type AddressOptions,
  firstAddresses,
  managerAddresses,
} from "../addresses/host-addresses.js";
import { checkDataPathPort } from "../addresses/port-conflicts.js";
import type { ClusterNode, ClusterNodeOptions } from "../cluster-node.js";
import { hasRunAsNode, removeClusterState } from "../data-folder/delete-cluster-state.js";
import { type FormerNode, readFormerNode, removeFormerNode } from "../data-folder/former-node.js";
import { explainFullDisk } from "../data-folder/full-disk.js";
import { hasIdentity, missingIdentity } from "../data-folder/identity-files.js";
import { keepImages } from "../data-folder/keep-images.js";
import { managerFolder } from "../data-folder/manager-folder.js";
import {
  changeEngine,
  type EngineKind,
  missingNodeSettings,
  type NodeSettings,
  readNodeSettings,
} from "../data-folder/node-settings.js";
import { certificateProblem } from "../identity/certificate-problem.js";
import { managerCallTimeout } from "../manager-calls/first-reachable.js";
import { localNodeStatus } from "./core/local-node-status.js";
import { leaveWarning, minimumWarning } from "./leave-warning.js";
import { NodeRemoval } from "./node-removal.js";

export interface NodeLifecycleOptions
  extends
    Omit<ClusterNodeOptions, keyof EntryOptions | "callTimeout" | "onMoved" | "onRemoved">,
    Omit<AddressOptions, "clock" | "logger"> {
  readonly engine: EngineKind;
  /** Called before the host enters a cluster; replaces these options. */
  readonly selectEngine?: () => Promise<Pick<NodeLifecycleOptions, "engine" | "network">>;
  /** The node that this host replaces when it joins a cluster, by id or hostname. */
  readonly replaces?: string;
}

/**
 * `init` and `join` wait this long for the first session, so that an unresponsive engine does not
 * block them.
 */
const FIRST_SESSION_TIMEOUT_MS = 5_000;
/** Time for tasks to stop: Docker's default grace period (10 s) and a margin. */
const LEAVE_TIMEOUT_MS = 60_000;

const ALREADY_LEAVING = "This node is already leaving its swarm";
const STILL_JOINING = "This node is still joining a swarm: try again when that has finished";
const ALREADY_MEMBER =
  'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.';
const LEAVING_LOCKED =
  "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.";
const NOT_A_MANAGER =
  "--force-new-cluster needs the state of a manager, and this node is a worker: run it on a manager";

/** Options that differ between init, join, restore and restart. */
type EntryOptions = Pick<
  ClusterNodeOptions,
  "identity" | "settings" | "founding" | "newNode" | "newRoot" | "amend" | "entry"
>;

export class NodeLifecycle implements SwarmLifecycle {
  #options: NodeLifecycleOptions;
  #node: ClusterNode | undefined;
  #former: FormerNode | undefined;
  #pending: Promise<unknown> | undefined;
  #restarted: Promise<void> | undefined;
  /** Nodes that exist in the cluster although this host failed to join: the next one replaces them. */
  #failedJoins: readonly NodeId[] = [];
  /** Outlasts a failed join, so that the next one waits longer. */
  readonly #callTimeout = managerCallTimeout();
  /** Set while a removed node stops its tasks. */
  #removal: NodeRemoval | undefined;

  constructor(options: NodeLifecycleOptions) {
    this.#options = options;
  }

  /** Absent outside a cluster. */
  get node(): ClusterNode | undefined {
    return this.#node;
  }

  /**
   * Resumes as the node that this host was before skepd stopped, if any.
   * @throws FailedPreconditionError (files are damaged), DamagedLogError, StorageFailedError,
   *   UnavailableError (cannot listen on the address)
   */
  async resume(): Promise<void> {
    const { clock, dataDir, engine, logger } = this.#options;
    this.#former = await readFormerNode(dataDir, logger);
    const stored = await readNodeSettings(dataDir);
    if (stored === undefined) {
      await this.#removeIncompleteState();
      return;
    }
    const { openIdentity } = await import("../identity/unlock.js");
    const identity = await openIdentity(dataDir);
    if (identity === undefined) throw missingIdentity(dataDir);
    const problem = certificateProblem(identity.node, clock.wallMs());
    if (problem !== undefined) logger.error({ reason: problem }, "invalid node certificate");
    const { nodeId, role } = identity.node;
    logger.info({ nodeId, role }, "resuming as a cluster node");
    const settings = {
      ...changeEngine(stored, engine),
      addresses: stored.addresses
        ? await addressesAfterRestart(stored.addresses, this.#options)
        : (await this.#settings({})).addresses,
    };
    this.#node = await this.#start({ identity, settings, entry: "again" });
  }

  status(): LocalNodeStatus {
    const node = this.#node;
    return localNodeStatus({
      ...(node && {
        node: {
          id: node.identity.node.nodeId,
          role: node.identity.node.role,
          address: node.address,
          managers: node.managers,
          isUnknown: node.isUnknown,
          isLocked: node.isLocked,
          certificateProblem: certificateProblem(node.identity.node, this.#options.clock.wallMs()),
        },
      }),
      formerNodeId: this.#former?.nodeId,
      isChanging: this.#pending !== undefined,
      isBeingRemoved: this.#removal !== undefined,
    });
  }

  init(request: SwarmInitRequest): Promise<NodeId> {
    const node = this.#node;
    if (request.ForceNewCluster === true && node !== undefined)
      return this.#forceNewCluster(node, request);
    return this.#enter(async () => {
      await checkDataPathPort(request.DataPathPort ?? 0, this.#options.network);
      const settings = await this.#settings(request);
      const { createCluster } = await import("./create-cluster.js");
      const entry = await createCluster(request, this.#options);
      await this.#begin({ ...entry, settings, entry: "first" });
      return entry.identity.node.nodeId;
    });
  }

  /**
   * Opens the files of this manager, which then takes part in the cluster again.
   * @throws InvalidArgumentError, UnauthenticatedError with a wrong key.
   */
  unlock(unlockKey: string): Promise<void> {
    return this.#exclusively(ALREADY_LEAVING, async () => {
      const node = this.#node;
      if (node?.isLocked !== true) throw new FailedPreconditionError("swarm is not locked");
      const { unlockIdentity } = await import("../identity/unlock.js");
      const identity = await unlockIdentity(this.#options.dataDir, unlockKey);
      const { settings } = node;
      await node.close();
      try {
        this.#node = await this.#start({ identity, settings, entry: "again" });
      } catch (error) {
        this.#node = await this.#start({ identity: node.identity, settings, entry: "again" });
        throw error;
      }
    });
  }

  /** Waits for its turn, because `--join-from` keeps trying the managers that were lost. */
  async restore(
    backup: AsyncIterable<Uint8Array>,
    request: SwarmInitRequest,
    steps?: RestoreSteps,
  ): Promise<NodeId> {
    await this.#pending?.catch(() => undefined);
    return await this.#enter(async () => {
      const settings = await this.#settings(request);
      const { restoreFromBackup } = await import("./restore-from-backup.js");
      const entry = await restoreFromBackup(backup, this.#options, steps);
      await this.#begin({ ...entry, settings, amend: steps?.amend.bind(steps), entry: "first" });
      return entry.identity.node.nodeId;
    });
  }

  join(request: SwarmJoinRequest): Promise<void> {
    return this.#enter(async () => {
      const settings = await this.#settings(request);
      const managers = await managerAddresses(request.RemoteAddrs ?? [], this.#options);
      const { replaces } = this.#options;
      const { joinThroughAny } = await import("./join-cluster.js");
      const identity = await joinThroughAny(managers, request, {
        ...this.#options,
        callTimeout: this.#callTimeout,
        replaces: [...this.#failedJoins, ...(replaces ? [replaces] : [])],
      });
      this.#failedJoins = [...this.#failedJoins, identity.node.nodeId];
      const joined = { ...settings, managers };
      await this.#begin({ identity, settings: joined, entry: "first" });
      this.#failedJoins = [];
    });
  }

  leave({ forced }: { readonly forced: boolean }): Promise<void> {
    return this.#exclusively(this.#node ? ALREADY_LEAVING : STILL_JOINING, async () => {
      if (this.#removal !== undefined) {
        if (!forced) throw new FailedPreconditionError(ALREADY_LEAVING);
        await this.#stopRemoval();
      }
      const node = this.#node;
      if (node === undefined) {
        await this.#removeFormer();
        return;
      }
      if (node.isLocked && !forced) throw new FailedPreconditionError(LEAVING_LOCKED);
      if (node.manager !== undefined && !forced) {
        throw new FailedPreconditionError(leaveWarning(node.manager));
      }
      const needing = node.worker?.serviceWithMinimum;
      if (needing !== undefined && !forced)
        throw new FailedPreconditionError(minimumWarning(needing));
      await node.drainRouter();
      const manner = forced ? "forced" : "requested";
      await node.leave({ manner, signal: AbortSignal.timeout(LEAVE_TIMEOUT_MS) });
      this.#node = undefined;
      this.#options.logger.info({ nodeId: node.identity.node.nodeId }, "left the cluster");
    });
  }

  async close(ending: "daemon" | "host" = "daemon"): Promise<void> {
    await this.#restarted;
    await this.#stopRemoval();
    await this.#node?.close();
    if (ending === "host") await this.#node?.reportShutdown();
  }

  /**
   * `--force-new-cluster`: restarts this manager as the only one, with the state it has. Tasks of
   * all nodes keep running.
   */
  #forceNewCluster(node: ClusterNode, request: SwarmInitRequest): Promise<NodeId> {
    return this.#exclusively(ALREADY_LEAVING, async () => {
      if (node.isLocked) throw swarmLocked();
      if (node.manager === undefined) throw new FailedPreconditionError(NOT_A_MANAGER);
      const { forceNewCluster } = await import("../../manager/consensus/force-new-cluster.js");
      const { identity, settings } = node;
      checkSameDataPath(request, dataPathOf(node.manager.store.committed.cluster()));
      const addresses = await addressesOfNewCluster(settings.addresses, request, this.#options);
      await node.close();
      try {
        const dataDir = managerFolder(this.#options.dataDir);
        const unlockKey = identity.unlockKeys.at(-1);
        // All images are kept: the manager may have the files of recent pushes that its log lacks.
        await keepImages({ ...this.#options, identity });
        await forceNewCluster({ ...this.#options, dataDir, unlockKey });
        const moved = { ...settings, addresses };
        this.#node = await this.#start({ identity, settings: moved, entry: "again" });
      } catch (error) {
        this.#node = await this.#start({ identity, settings, entry: "again" });
        throw error;
      }
      return identity.node.nodeId;
    });
  }

  /**
   * The settings are written before init or join completes, and deleted first on leave: without
   * them, this host crashed during one of these.
   * @throws FailedPreconditionError it ran as a node: the settings were lost.
   */
  async #removeIncompleteState(): Promise<void> {
    const { dataDir, logger } = this.#options;
    if (await hasRunAsNode(dataDir)) throw missingNodeSettings(dataDir);
    if (!(await hasIdentity(dataDir))) return;
    logger.warn({ dataDir }, "removing the state of an incomplete join or leave");
    await removeClusterState(dataDir);
  }

  /** @throws FailedPreconditionError this host is not in a cluster. */
  async #removeFormer(): Promise<void> {
    if (this.#former === undefined) {
      throw new FailedPreconditionError("This node is not part of a swarm");
    }
    await removeFormerNode(this.#options.dataDir);
    this.#former = undefined;
  }

  async #start(entry: EntryOptions): Promise<ClusterNode> {
    const { ClusterNode } = await import("../cluster-node.js");
    return await ClusterNode.start({
      ...this.#options,
      ...entry,
      callTimeout: this.#callTimeout,
      onRemoved: (node) => this.#onRemoved(node),
      onMoved: (node) => this.#restart(node),
    });
  }

  /** Tasks keep running. If the node cannot start again, skepd ends, as it does in `resume`. */
  #restart(node: ClusterNode): void {
    if (this.#pending !== undefined || this.#removal !== undefined) return;
    this.#restarted = this.#exclusively(ALREADY_LEAVING, async () => {
      await node.close();
      const { identity, settings } = node;
      this.#node = await this.#start({ identity, settings, entry: "again" });
    }).catch(this.#options.onFatal);
  }

  /** The cluster removed this node: stops its tasks. */
  #onRemoved(node: ClusterNode): void {
    const { nodeId } = node.identity.node;
    this.#removal = new NodeRemoval({
      ...this.#options,
      node,
      onDone: () => {
        this.#removal = undefined;
        this.#node = undefined;
        this.#former = { nodeId };
      },
    });
  }

  async #stopRemoval(): Promise<void> {
    await this.#removal?.stop();
    this.#removal = undefined;
  }

  /** @throws FailedPreconditionError this host is already in a cluster. */
  async #enter<T>(step: () => Promise<T>): Promise<T> {
    if (this.#node !== undefined) throw new FailedPreconditionError(ALREADY_MEMBER);
    return await this.#exclusively(ALREADY_MEMBER, async () => {
      this.#options = { ...this.#options, ...(await this.#options.selectEngine?.()) };
      return await step();
    });
  }

  /**
   * Runs `step` unless another operation is in progress.
   * @throws FailedPreconditionError with `refusal`.
   */
  async #exclusively<T>(refusal: string, step: () => Promise<T>): Promise<T> {
    if (this.#pending !== undefined) throw new FailedPreconditionError(refusal);
    const pending = step().finally(() => (this.#pending = undefined));
    this.#pending = pending;
    return await pending.catch((error: unknown) => {
      throw explainFullDisk(error, this.#options.dataDir);
    });
  }

  /**
   * Waits for the first session, so that `node ls` right after `init` or `join` shows the node as
   * ready.
   */
  async #begin(entry: EntryOptions): Promise<void> {
    const { clock, dataDir, logger } = this.#options;
    const node = await this.#startOrForget(entry);
    this.#node = node;
    await removeFormerNode(dataDir);
    this.#former = undefined;
    const connected = new AbortController();
    const late = clock.sleep(FIRST_SESSION_TIMEOUT_MS, connected.signal).then(
      () => logger.warn({}, "no session with a manager yet; continuing in the background"),
      () => undefined,
    );
    await Promise.race([node.firstSession, late]);
    connected.abort();
  }

  async #startOrForget(entry: EntryOptions): Promise<ClusterNode> {
    try {
      return await this.#start(entry);
    } catch (error) {
      await removeClusterState(this.#options.dataDir);
      throw error;
    }
  }

  async #settings(request: SwarmInitRequest | SwarmJoinRequest): Promise<NodeSettings> {
    const addresses = await firstAddresses(request, this.#options);
    return { addresses, managers: [], engine: this.#options.engine };
  }
}
