/** The cluster: its spec, and the requests to initialize, join and unlock a swarm. */
import { type Static, Type } from "@sinclair/typebox";

import { Driver } from "./driver.js";
import { OBJECT_FIELDS } from "./object-version.js";
import {
  choice,
  Flag,
  Int64,
  Nanoseconds,
  reply,
  struct,
  Text,
  TextList,
  TextMap,
  Uint32,
  Uint64,
} from "./schema.js";
import { TLSInfo } from "./tls-info.js";

export const PlacementStrategy = choice("spread", "binpack");
export type PlacementStrategy = Static<typeof PlacementStrategy>;

/** Extension: moving tasks to nodes that run fewer tasks of their service. */
export const RebalanceConfig = struct({
  /** `on-return`: automatically when nodes return; `on-request`: only on a user's request. */
  When: choice("on-request", "on-return"),
  /** Number of tasks of a service that move at a time. */
  Parallelism: Uint64,
  /**
   * Time that a returned node must be up before a rebalance, and minimum time between rebalances of
   * a service.
   */
  CoolDown: Nanoseconds,
});
export type RebalanceConfig = Static<typeof RebalanceConfig>;

/**
 * Extension: exponential back-off for tasks that keep failing, in addition to the service's restart
 * delay.
 */
export const RestartBackOff = struct({
  /** Consecutive restarts without back-off. */
  FreeRestarts: Uint64,
  /** First back-off; each further restart doubles it, up to `Limit`. */
  First: Nanoseconds,
  Limit: Nanoseconds,
});
export type RestartBackOff = Static<typeof RestartBackOff>;

/**
 * Extension: a node on which a service fails `Failures` times within `Within` becomes the last
 * choice for its tasks.
 */
export const NodeAvoidance = struct({
  /** 0 disables avoidance. */
  Failures: Uint64,
  Within: Nanoseconds,
});
export type NodeAvoidance = Static<typeof NodeAvoidance>;

export const OrchestrationConfig = struct({
  /** A negative limit keeps all finished tasks. */
  TaskHistoryRetentionLimit: Int64,
  /** Extension: `spread` prefers the emptiest suitable node, `binpack` the fullest. */
  PlacementStrategy,
  Rebalance: RebalanceConfig,
  RestartBackOff,
  NodeAvoidance,
  /**
   * Extension: time until the tasks of a node that is down are orphaned and their resources are
   * released.
   */
  OrphanAfter: Nanoseconds,
  /**
   * Extension: time after a task's stop grace period until its replacement starts, even if the task
   * has not stopped.
   */
  StopPatience: Nanoseconds,
});
export type OrchestrationConfig = Static<typeof OrchestrationConfig>;

export const RaftConfig = struct({
  SnapshotInterval: Uint64,
  KeepOldSnapshots: Uint64,
  LogEntriesForSlowFollowers: Uint64,
  ElectionTick: Int64,
  HeartbeatTick: Int64,
});
export type RaftConfig = Static<typeof RaftConfig>;

export const DispatcherConfig = struct({
  HeartbeatPeriod: Nanoseconds,
  /**
   * Extension: time without heartbeats until a node is marked down; at least three heartbeat
   * periods.
   */
  SilenceLimit: Nanoseconds,
  /** Extension: time until a node is marked down after its daemon has closed the session. */
  SessionLimit: Nanoseconds,
  /** Extension: time until a node is marked down after its engine has stopped responding. */
  EngineLimit: Nanoseconds,
});
export type DispatcherConfig = Static<typeof DispatcherConfig>;

export const ExternalCA = struct({
  Protocol: choice("cfssl"),
  URL: Text,
  Options: TextMap,
  CACert: Text,
});
export type ExternalCA = Static<typeof ExternalCA>;

export const CAConfig = struct({
  NodeCertExpiry: Nanoseconds,
  ExternalCAs: Type.Array(ExternalCA),
  SigningCACert: Text,
  SigningCAKey: Text,
  ForceRotate: Uint64,
});
export type CAConfig = Static<typeof CAConfig>;

export const EncryptionConfig = struct({ AutoLockManagers: Flag });
export type EncryptionConfig = Static<typeof EncryptionConfig>;

export const TaskDefaults = struct({ LogDriver: Driver });
export type TaskDefaults = Static<typeof TaskDefaults>;

export const SwarmSpec = struct({
  Name: Text,
  Labels: TextMap,
  Orchestration: OrchestrationConfig,
  Raft: RaftConfig,
  Dispatcher: DispatcherConfig,
  CAConfig,
  EncryptionConfig,
  TaskDefaults,
});
export type SwarmSpec = Static<typeof SwarmSpec>;

const NodeAvailability = choice("active", "pause", "drain");

export const SwarmInitRequest = struct({
  ListenAddr: Text,
  AdvertiseAddr: Text,
  DataPathAddr: Text,
  DataPathPort: Uint32,
  DefaultAddrPool: TextList,
  ForceNewCluster: Flag,
  SubnetSize: Uint32,
  Spec: SwarmSpec,
  AutoLockManagers: Flag,
  Availability: NodeAvailability,
});
export type SwarmInitRequest = Static<typeof SwarmInitRequest>;

export const SwarmJoinRequest = struct({
  ListenAddr: Text,
  AdvertiseAddr: Text,
  DataPathAddr: Text,
  RemoteAddrs: TextList,
  JoinToken: Text,
  Availability: NodeAvailability,
});
export type SwarmJoinRequest = Static<typeof SwarmJoinRequest>;

export const SwarmUnlockRequest = struct({ UnlockKey: Text });
export type SwarmUnlockRequest = Static<typeof SwarmUnlockRequest>;

export const UnlockKeyResponse = reply({ UnlockKey: Text }, {});
export type UnlockKeyResponse = Static<typeof UnlockKeyResponse>;

export const JoinTokens = reply({ Worker: Text, Manager: Text }, {});
export type JoinTokens = Static<typeof JoinTokens>;

const CLUSTER_FIELDS = { ...OBJECT_FIELDS, Spec: SwarmSpec };
const CLUSTER_DETAILS = {
  TLSInfo,
  RootRotationInProgress: Flag,
  DataPathPort: Uint32,
  DefaultAddrPool: TextList,
  SubnetSize: Uint32,
};

/** The cluster as `/info` shows it: without the join tokens. */
export const ClusterInfo = reply(CLUSTER_FIELDS, CLUSTER_DETAILS);
export type ClusterInfo = Static<typeof ClusterInfo>;

/** The cluster as `GET /swarm` shows it. */
export const Swarm = reply({ ...CLUSTER_FIELDS, JoinTokens }, CLUSTER_DETAILS);
export type Swarm = Static<typeof Swarm>;

export interface SwarmRoutes {
  "GET /swarm": { response: Swarm };
  /** The response is the id of the node. */
  "POST /swarm/init": { body: SwarmInitRequest; response: string };
  "POST /swarm/join": { body: SwarmJoinRequest; response: undefined };
  "POST /swarm/leave": { response: undefined };
  "POST /swarm/update": { body: SwarmSpec; response: undefined };
  "GET /swarm/unlockkey": { response: UnlockKeyResponse };
  "POST /swarm/unlock": { body: SwarmUnlockRequest; response: undefined };
}
