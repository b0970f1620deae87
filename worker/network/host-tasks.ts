/**
 * This host's tasks with networks: the network settings passed to their engine, the record on disk
 * for a restart, and whether their namespace is programmed.
 */
import type { TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks, OverlayNetwork, Subnet } from "../../shared/model/node-networks.js";
import { attachmentsOf, firstSubnets, isIngressOnly, subnetsOf } from "./core/task-attachments.js";
import { ENGINE_RESOLVER, gatewaysOf, type TaskDns } from "./dns/core/dns-state.js";
import { bridgeAltNames, bridgeName } from "./kernel/core/link-names.js";
import type { NetworkDeclaration, TaskDnsConfig, TaskNetwork } from "./network-plane.js";
import type { OverlayReconciler } from "./overlay/overlay-reconciler.js";
import type { TaskFiles, TaskRecord } from "./task-files.js";
import type { VipReconciler } from "./vip/vip-reconciler.js";

export class HostTasks {
  readonly #files: TaskFiles;
  readonly #overlay: OverlayReconciler;
  readonly #addresses: VipReconciler;
  readonly #records = new Map<TaskId, TaskRecord>();
  #programmed: ReadonlySet<TaskId> = new Set();
  /** How often a namespace had lost its rules. */
  readonly #repairs = new Map<TaskId, number>();

  constructor(files: TaskFiles, overlay: OverlayReconciler, addresses: VipReconciler) {
    this.#files = files;
    this.#overlay = overlay;
    this.#addresses = addresses;
  }

  async restore(): Promise<void> {
    for (const [taskId, record] of await this.#files.restore()) {
      this.#records.set(taskId, record);
      if (record.process !== undefined) this.#addresses.addTask(taskId, record.process.pid);
    }
  }

  /**
   * Undefined while a network of the task is not configured on this host.
   * @param node as applied
   */
  async prepare(
    node: NodeNetworks | undefined,
    { taskId, networkIds }: { readonly taskId: TaskId; readonly networkIds: readonly string[] },
    names: TaskDnsConfig,
  ): Promise<TaskNetwork | undefined> {
    const attachments = node === undefined ? [] : attachmentsOf(node, taskId);
    const present = new Set(
      attachments
        .filter(({ network }) => this.#overlay.mtuOf(network) !== undefined)
        .filter(({ network, endpoint }) => subnetsOf(network, endpoint).length > 0)
        .map(({ network }) => network.networkId),
    );
    if (!networkIds.every((id) => present.has(id))) return undefined;
    // The engine's resolver works behind any firewall, and ours while the engine restarts.
    const usesEngine = isIngressOnly(attachments);
    const servers = [...(usesEngine ? [ENGINE_RESOLVER] : []), ...gatewaysOf(attachments)];
    const resolvConf = await this.#files.prepare(taskId, names, servers);
    const { resolvers, isMounted = false } = names;
    this.#records.set(taskId, { resolvers, usesEngine, isMounted });
    return {
      resolvConf,
      ...(usesEngine && { engineResolvers: resolvers }),
      attachments: attachments.map(({ network, endpoint }) => ({
        ...this.#declare(network, subnetsOf(network, endpoint)),
        addresses: endpoint.addresses,
        mac: endpoint.mac,
      })),
    };
  }

  /**
   * Undefined while the network is not configured on this host.
   * @param node as applied
   */
  declarationOf(node: NodeNetworks | undefined, id: string): NetworkDeclaration | undefined {
    const network = node?.networks.find(({ networkId }) => networkId === id);
    if (network === undefined || this.#overlay.mtuOf(network) === undefined) return undefined;
    return this.#declare(network, firstSubnets(network));
  }

  #declare(network: OverlayNetwork, subnets: readonly Subnet[]): NetworkDeclaration {
    return {
      networkId: network.networkId,
      name: network.name,
      bridges: [bridgeName(network), ...bridgeAltNames(network)],
      mtu: this.#overlay.mtuOf(network) ?? 0,
      exit: network.exit,
      subnets,
    };
  }

  /** @param pid of its first process @returns `new` if its namespace must be programmed */
  started(taskId: TaskId, pid: number): "known" | "new" {
    if (!this.#records.has(taskId) || this.#addresses.addTask(taskId, pid) === "known")
      return "known";
    this.#programmed = new Set([...this.#programmed].filter((other) => other !== taskId));
    return "new";
  }

  /** Records the process on disk, for a restart. */
  async recordProcess(taskId: TaskId, pid: number): Promise<void> {
    const record = this.#records.get(taskId);
    if (record !== undefined) await this.#files.recordProcess(taskId, record, pid);
  }

  /** @param programmed the tasks whose namespaces are up to date */
  setProgrammed(programmed: ReadonlySet<TaskId>): void {
    this.#programmed = programmed;
  }

  /** False for an unknown task, so that nothing waits for it. */
  isAwaitingProgramming(taskId: TaskId): boolean {
    return this.#records.has(taskId) && !this.#programmed.has(taskId);
  }

  /** Running tasks whose namespace is programmed. */
  running(): TaskId[] {
    return [...this.#addresses.pids().keys()].filter((taskId) => this.#programmed.has(taskId));
  }

  /** Whether a running task's namespace is not programmed yet. */
  get isIncomplete(): boolean {
    return this.running().length < this.#addresses.pids().size;
  }

  /** The task's namespace had lost its rules; the DNS server's have to be added again. */
  repaired(taskId: TaskId): void {
    this.#repairs.set(taskId, (this.#repairs.get(taskId) ?? 0) + 1);
  }

  /** The tasks, for the DNS server's state. */
  dnsClients(): ReadonlyMap<TaskId, TaskDns> {
    const pids = this.#addresses.pids();
    return new Map(
      [...this.#records].map(([taskId, record]) => {
        return [taskId, this.#dnsClient(taskId, record, pids.get(taskId))];
      }),
    );
  }

  #dnsClient(
    taskId: TaskId,
    { resolvers, usesEngine }: TaskRecord,
    pid: number | undefined,
  ): TaskDns {
    if (usesEngine === true) return { namespace: "programmed", resolvers };
    if (!this.#programmed.has(taskId)) return { namespace: "bare", resolvers };
    if (pid === undefined) return { namespace: "programmed", resolvers };
    const process = { pid, repairs: this.#repairs.get(taskId) ?? 0 };
    return { namespace: "programmed", resolvers, process };
  }

  /** The task's process has ended. */
  ended(taskId: TaskId): void {
    this.#addresses.removeTask(taskId);
  }

  /** The task was removed. */
  async release(taskId: TaskId): Promise<"known" | "unknown"> {
    if (!this.#records.delete(taskId)) return "unknown";
    this.#repairs.delete(taskId);
    this.ended(taskId);
    await this.#files.remove(taskId);
    return "known";
  }
}
