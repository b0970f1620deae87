/**
 * The interfaces through which the public API reaches its host. Every `skepd` serves the API,
 * including workers and hosts outside a swarm; there `manager()` throws Docker's error.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { RaftReport } from "../../shared/docker-api/raft-report.js";
import type { GenericResource } from "../../shared/docker-api/resources.js";
import type { SwarmInitRequest, SwarmJoinRequest } from "../../shared/docker-api/swarm-spec.js";
import type { ClusterError } from "../../shared/errors/cluster-error.js";
import type { AttachRequest } from "../../shared/model/attachment.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { Node } from "../../shared/model/node.js";
import type { OverlayNetwork } from "../../shared/model/node-networks.js";
import type { Issuer } from "../certificates/ca/issuer.js";
import type { Backup } from "../consensus/force-new-cluster.js";
import type { ManagerReachability } from "../consensus/membership/manager-list.js";
import type { LogReader } from "../dispatcher/node-access/logs/log-reader.js";
import type { Tunnels } from "../dispatcher/node-access/tunnels/tunnels.js";
import type { UsageReader } from "../dispatcher/node-access/tunnels/usage-reader.js";
import type { FeatureMemory } from "../leader/core/feature-memory.js";
import type { HttpAnswer, HttpRequest } from "../leader/forward/forward-rpc.js";
import type { AccessLog, EventSource } from "../monitoring/events/event-log.js";
import type { LeaderObservations } from "../orchestration/orchestrator/core/leader-observations.js";
import type { StoreView } from "../store/core/view.js";
import type {
  AuditReader,
  StoreReader,
  StoreWatcher,
  StoreWriter,
  Transaction,
} from "../store/store-access.js";

export interface ApiHost {
  /** The host's own name; the engine may report another. */
  readonly hostname: string;
  /** Generic resources configured by the user; the engine may report others. */
  readonly genericResources?: readonly GenericResource[];
  readonly swarm: SwarmLifecycle;
  /** @throws NotAManagerError this host is in no swarm, a worker in it, or a locked manager. */
  manager(): ApiManager;
  /** The result is undefined if containers of this host cannot join cluster networks. */
  attachments?(): ContainerNetworks | undefined;
  /** The cluster networks that this host serves. */
  networks?(): readonly OverlayNetwork[];
  /** Answers `/metrics`, `/healthz` and `/readyz`. */
  readonly monitoring?: MonitoringHandler;
  /**
   * Socket path of the local engine, which serves every request that is not about Swarm. Absent
   * without an engine.
   */
  readonly engineSocket?: string | undefined;
}

export interface MonitoringHandler {
  accepts(method: string | undefined, path: string): boolean;
  handle(request: IncomingMessage, response: ServerResponse): void;
}

/** Attaches containers that users run on this host to cluster networks. */
export interface ContainerNetworks {
  /**
   * Resolves once the container can be created on these networks or connected to them. The caller
   * must then call `creationEnded`, whether or not the engine did so.
   * @throws NotFoundError, PermissionDeniedError, FailedPreconditionError from the managers;
   * UnavailableError if no manager responds or this host's network is not ready
   */
  attach(
    request: AttachRequest,
    names: { resolvers: readonly string[]; search: readonly string[]; options: readonly string[] },
    signal: AbortSignal,
  ): Promise<AttachedContainer>;
  creationEnded(id: TaskId): void;
  /** The attachment id of an existing container; undefined for a container of a service. */
  attachmentIdOf(containerId: string, labels: Readonly<Record<string, string>>): TaskId | undefined;
  /** Triggers a check after a container has changed. */
  trigger(): void;
}

export interface AttachedContainer {
  /** Identify the container as attached. */
  readonly labels: Readonly<Record<string, string>>;
  /** All cluster networks of the container. */
  readonly networks: readonly AttachedEndpoint[];
}

export interface AttachedEndpoint {
  readonly networkId: string;
  readonly name: string;
  /** The engine's name of the network. */
  readonly engineName: string;
  readonly addresses: readonly string[];
  readonly mac: string;
  readonly subnets: readonly { readonly gateway: string }[];
}

export const LOCAL_STATES = ["inactive", "pending", "active", "error", "locked"] as const;
export type LocalState = (typeof LOCAL_STATES)[number];

export interface SwarmLifecycle {
  status(): LocalNodeStatus;
  /** @throws FailedPreconditionError already part of a swarm. */
  init(request: SwarmInitRequest): Promise<NodeId>;
  join(request: SwarmJoinRequest): Promise<void>;
  /** @throws InvalidArgumentError, UnauthenticatedError with a wrong key. */
  unlock(unlockKey: string): Promise<void>;
  /**
   * Restores a backup on this host, which must not be in a swarm; it becomes a manager.
   * @throws DamagedBackupError
   */
  restore(
    backup: AsyncIterable<Uint8Array>,
    request: SwarmInitRequest,
    steps?: RestoreSteps,
  ): Promise<NodeId>;
  /** `forced` allows the last manager to leave, which loses the cluster's state. */
  leave(options: { readonly forced: boolean }): Promise<void>;
}

/** What a backup has beside the state. */
export interface RestoreSteps {
  /** Runs after the state was read, and before the manager starts. */
  complete(view: StoreView, imageFolder: string): Promise<void>;
  /** Adds changes to the first command of the restored cluster. */
  amend(tx: Transaction): void;
}

export interface LocalNodeStatus {
  readonly state: LocalState;
  readonly role: "worker" | "manager" | "none";
  /** Empty outside a swarm. */
  readonly nodeId: string;
  /** The address that this host advertises, without a port; empty outside a swarm. */
  readonly nodeAddress: string;
  /** Addresses (`host:port`) of the managers that this host has recorded. */
  readonly managers: readonly { readonly nodeId: string; readonly address: string }[];
  /** The reason if `state` is `error` or `locked`. */
  readonly error: string;
}

export interface ApiManager {
  readonly store: AuditReader & StoreReader & StoreWatcher;
  /** The writer for `access/client-writer.ts`, through which all routes write. */
  readonly writer: StoreWriter;
  /** Reads the logs of tasks on all nodes. */
  readonly logs: Pick<LogReader, "isKept" | "lastLines" | "read">;
  /** Connections to the containers of all nodes. */
  readonly tunnels: Pick<Tunnels, "open">;
  readonly usage: Pick<UsageReader, "read">;
  /**
   * Resolves once a read of `store.committed` is linearizable.
   * @throws NoLeaderError, UnavailableError
   */
  readIndex(signal: AbortSignal): Promise<void>;
  /** A leader is known. It may be slow, but it has a quorum. */
  readonly hasLeader: boolean;
  /** The shortest silence of a leader that causes an election. */
  readonly electionTimeoutMs: number;
  /** The reason for the missing quorum or leader, with the unreachable managers. */
  whyUnavailable(): ClusterError;
  /**
   * Forwards a request to the leader. It may be retried, so it carries a request id.
   * @throws NoLeaderError; OutcomeUnknownError if no leader responded in time.
   */
  forward(request: HttpRequest, timeoutMs: number): Promise<HttpAnswer>;
  /** This is the only manager. */
  readonly isOnlyManager: boolean;
  /** @throws FailedPreconditionError the remaining managers would have no quorum. */
  checkDemotion(node: Node): void;
  readonly issuer: Pick<Issuer, "certifyClient" | "planRootChange" | "tlsInfo">;
  /** Resolves when this manager has tried to lock its files after a change of the unlock key. */
  followUnlockKey(): Promise<void>;
  /** Records that a client has received the key. `followUnlockKey` waits for the result. */
  confirmUnlockKey(unlockKey: string): void;
  /** The complete current state, unencrypted. */
  backup(): Backup;
  readonly events: AccessLog & EventSource;
  /** The Raft state as this manager sees it. */
  raftStatus(): RaftReport;
  /** State that the leader keeps in memory only. */
  readonly observations: LeaderObservations;
  /** What features keep on this manager. */
  readonly memory: FeatureMemory;
  /** Raft status of the node's manager; undefined for workers. */
  managerStatus(nodeId: NodeId): ManagerReachability | undefined;
  /** Why the node has not replaced another one yet, as a phrase that follows its name. */
  whyNotReplacing(node: Node): string | undefined;
}
