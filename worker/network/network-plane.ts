/**
 * The network interface that an engine uses to run a task. Implemented by `HostNetwork`; absent on
 * hosts that do not support overlay networks.
 */
import type { NetworkDescription } from "../../shared/docker-api/node-spec.js";
import type { TaskId } from "../../shared/model/ids.js";

/** `DNSConfig` of the task's spec. */
export interface TaskDnsConfig {
  readonly resolvers: readonly string[];
  readonly search: readonly string[];
  readonly options: readonly string[];
  /** The container mounts the `resolv.conf`, which therefore stays until the task is removed. */
  readonly isMounted?: boolean;
}

export interface TaskNetwork {
  readonly attachments: readonly NetworkAttachment[];
  /** Path of the file to mount as `/etc/resolv.conf`. */
  readonly resolvConf: string;
  /** Where the engine's resolver forwards to; empty: to the host's. Absent: to the gateways. */
  readonly engineResolvers?: readonly string[];
}

/** A network to declare to the engine. */
export interface NetworkDeclaration {
  readonly networkId: string;
  readonly name: string;
  /** The existing bridge under all its names, one for each IPv4 subnet. */
  readonly bridges: readonly [string, ...string[]];
  readonly mtu: number;
  /** `closed`: no access to networks outside the cluster (Docker's `--internal`). */
  readonly exit: "open" | "closed";
  /** One subnet of each address family. */
  readonly subnets: readonly { readonly cidr: string; readonly gateway: string }[];
}

/** A network with the task's addresses, which belong to its subnets. */
export interface NetworkAttachment extends NetworkDeclaration {
  readonly addresses: readonly string[];
  readonly mac: string;
}

export interface NetworkPlane {
  /** This host's part of the node description. */
  describe(): Promise<NetworkDescription>;
  /** Resolves once the description may have changed since the last call, or `signal` aborts. */
  waitForDescriptionChange(signal: AbortSignal): Promise<void>;
  /** @param refusal the engine's error if it cannot write its firewall rules; undefined once it may again */
  reportEngineFirewall(refusal: string | undefined): void;
  /** Ids of all networks that this node has a part in. */
  networkIds(): ReadonlySet<string>;
  /**
   * Resolves once all of the task's networks are configured on this host.
   * @throws EngineUnavailableError if the networks have not arrived yet or the kernel refused them
   */
  prepare(
    task: { readonly taskId: TaskId; readonly networkIds: readonly string[] },
    names: TaskDnsConfig,
    signal: AbortSignal,
  ): Promise<TaskNetwork>;
  /**
   * Resolves once the network is configured on this host, with the subnets that tasks get first.
   * @throws EngineUnavailableError as `prepare`
   */
  declarationOf(networkId: string, signal: AbortSignal): Promise<NetworkDeclaration>;
  /**
   * Resolves once the task's namespace is programmed, or gone with its process; immediately for a
   * task without networks. May be repeated.
   * @param pid of the task's first process
   */
  waitUntilProgrammed(taskId: TaskId, pid: number, signal: AbortSignal): Promise<void>;
  /** The task's process has ended, and its namespace is gone. */
  taskEnded(taskId: TaskId): void;
  /** The task was removed. */
  removeTask(taskId: TaskId): Promise<void>;
}
