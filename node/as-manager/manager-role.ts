/**
 * The role of this host as a manager: starts the local manager, stops it after a demotion, and
 * leaves the Raft group before the host leaves the cluster.
 */
import {
  JOIN_RAFT,
  type JoinRaftResponse,
  LEAVE_RAFT,
} from "../../manager/consensus/membership/membership-rpc.js";
import type { Manager, ManagerOptions } from "../../manager/manager.js";
import { newId } from "../../shared/model/ids.js";
import { type NodeRole, nodeRole } from "../../shared/model/node.js";
import { formatHostPort } from "../../shared/rpc/host-port.js";
import { hasJoinedRaftGroup } from "../data-folder/manager-folder.js";
import type { NodeSettings } from "../data-folder/node-settings.js";
import type { NodeIdentity } from "../identity/identity.js";
import type { ManagerClient } from "../manager-calls/manager-client.js";
import { repeatWhileBusy } from "../manager-calls/repeat-while-busy.js";
import type { PeerServer } from "../peer-server.js";
import type { LocalManager } from "./local-manager.js";
import { RoleReconciler } from "./role-reconciler.js";

export interface ManagerRoleOptions extends Omit<
  ManagerOptions,
  "address" | "identity" | "join" | "founding" | "keptImagesDir"
> {
  readonly identity: NodeIdentity;
  readonly client: ManagerClient;
  readonly peers: PeerServer;
  readonly settings: () => NodeSettings;
  /** Aborted when the node stops, which ends the attempts to join the Raft group. */
  readonly stopping: AbortSignal;
  /** Stores the settings that a promotion changed. */
  readonly onPromoted: (settings: NodeSettings) => Promise<void>;
}

/** Time for the removal from the Raft group to be committed. */
const RESIGN_TIMEOUT_MS = 5_000;
const RESIGN_POLL_MS = 20;

export class ManagerRole {
  readonly #options: ManagerRoleOptions;
  readonly #reconciler: RoleReconciler;
  #local: LocalManager | undefined;

  constructor(options: ManagerRoleOptions) {
    const { client, clock, identity, logger, onPromoted, settings } = options;
    this.#options = options;
    this.#reconciler = new RoleReconciler({
      currentRole: () => (this.#local === undefined ? "worker" : "manager"),
      certifiedRole: () => identity.node.role,
      renew: () => identity.renew((request) => client.requestRenewal(request)),
      promote: async () => {
        await onPromoted(await this.start(settings()));
      },
      demote: () => this.#stop(),
      clock,
      logger,
    });
  }

  /** Absent on a worker. */
  get local(): LocalManager | undefined {
    return this.#local;
  }

  get manager(): Manager | undefined {
    return this.#local?.manager;
  }

  /** Whether this host has joined the Raft group and kept its state since. */
  hasState(): Promise<boolean> {
    return hasJoinedRaftGroup(this.#options.dataDir);
  }

  /**
   * Resolves once the manager serves requests, with the settings that it changed.
   * @param founding only when creating a cluster; a promoted node joins the existing one.
   * @throws DamagedLogError, StorageFailedError, UnavailableError (cannot listen on the address)
   */
  async start(
    settings: NodeSettings,
    founding?: ManagerOptions["founding"],
  ): Promise<NodeSettings> {
    const { client, random, stopping } = this.#options;
    const { LocalManager } = await import("./local-manager.js"); // workers do without its code
    const local = await LocalManager.start({
      ...this.#options,
      ...(founding && { founding }),
      addresses: settings.addresses,
      join: (request) => {
        const requestId = newId(random);
        const joinGroup = (): Promise<JoinRaftResponse> =>
          client.call((manager) => manager.call(JOIN_RAFT, { ...request, requestId }));
        return repeatWhileBusy(joinGroup, this.#options, stopping);
      },
    });
    this.#local = local;
    const managers = local.manager.managers.map(({ address }) => address);
    const others = managers.filter((address) => address !== formatHostPort(local.address));
    return {
      ...settings,
      addresses: local.addresses,
      managers: [...new Set([...others, ...settings.managers])],
    };
  }

  setDesiredRole(role: NodeRole): void {
    this.#reconciler.setDesiredRole(role);
  }

  /** Follows the role that the managers assign, until aborted. */
  run(signal: AbortSignal): Promise<void> {
    return this.#reconciler.run(signal);
  }

  /**
   * Leaves the Raft group, so that the quorum does not include a manager that will not return. If
   * that fails, a user has to demote the node. Not while `run` is active: a late message with the
   * former role would start the manager again.
   */
  async resign(signal: AbortSignal): Promise<void> {
    const local = this.#local;
    if (local === undefined || local.manager.isOnlyManager) return;
    const { clock, logger } = this.#options;
    try {
      await this.#requestDemotion(local.manager);
      const endMs = clock.nowMs() + RESIGN_TIMEOUT_MS;
      while (local.manager.isMember && clock.nowMs() < endMs) {
        await clock.sleep(RESIGN_POLL_MS, signal);
      }
      await this.#stop();
    } catch (error) {
      logger.warn({ error }, "failed to leave the Raft group");
    }
  }

  /** Stops the manager and keeps its state. */
  async close(): Promise<void> {
    await this.#local?.close();
  }

  async #requestDemotion({ store }: Manager): Promise<void> {
    const { client, identity } = this.#options;
    try {
      await client.call((manager) => manager.call(LEAVE_RAFT, {}));
    } catch (error) {
      // A demoted leader hands over at once, which can cut off the answer.
      const node = store.committed.node(identity.node.nodeId);
      if (node === undefined || nodeRole(node) === "manager") throw error;
    }
  }

  /** Stops the manager after the Raft group has removed it; the node becomes a worker. */
  async #stop(): Promise<void> {
    const local = this.#local;
    this.#local = undefined;
    await local?.close();
    await local?.removeState();
  }
}
