/**
 * Messages between an agent and the leader on their session stream (`proto/dispatcher.proto`). The
 * agent starts with `hello`; the leader responds with `welcome` or `removed`.
 */
import type { NodeDescription } from "../docker-api/node-spec.js";
import type { AssignmentSet, TaskDependencies } from "../model/assignment.js";
import type { EngineHealth } from "../model/engine-health.js";
import type { Fence } from "../model/fence.js";
import type { TaskId } from "../model/ids.js";
import type { ImageRequest } from "../model/image-request.js";
import type { NodeRole } from "../model/node.js";
import type { Probe, ProbeResult } from "../model/probe.js";
import type { RouterReport } from "../model/route-table.js";
import type { TaskStatus } from "../model/task.js";
import type { TrustedRoots } from "../model/trusted-roots.js";
import type { StreamTarget } from "./stream-target.js";

export type AgentMessage =
  | {
      readonly kind: "hello";
      /**
       * Absent if the engine has not responded since the agent started: the stored description
       * remains valid.
       */
      readonly description?: NodeDescription;
      readonly engine: EngineHealth;
      /**
       * The address that other nodes should use for this host, without a port. Absent: the remote
       * address of the session.
       */
      readonly address?: string;
      /** The highest fence that this agent has seen. */
      readonly fence: Fence;
      /** `none`: the agent has no stored state, and therefore no earlier assignments. */
      readonly memory: "kept" | "none";
      /** `connect`: the agent accepts `connect-logs`. Absent from agents of older releases. */
      readonly logs?: "connect";
      /** `connect`: the agent accepts `connect-tunnel`. Absent from agents of older releases. */
      readonly tunnels?: "connect";
      /** `connect`: the agent accepts `connect-volume`. Absent where there are no volumes. */
      readonly volumes?: "connect";
      /** `follow`: the agent accepts `trust`. Absent from agents of older releases. */
      readonly root?: "follow";
      /**
       * The agent accepts `prefetch`. Only with options does it follow a platform and a pull policy. Absent from
       * agents of older releases.
       */
      readonly images?: "prefetch" | "prefetch-with-options";
      /** `patch`: the agent accepts `networksPatch`. Absent from agents of older releases. */
      readonly networks?: "patch";
      /** Where the node answers probes; it also accepts `probe`. Absent from older releases. */
      readonly probePort?: number;
      /** `host:port` of the manager of the last session, if that manager became silent. */
      readonly silentManager?: string;
    }
  | { readonly kind: "heartbeat" }
  | ({ readonly kind: "probe-result" } & ProbeResult)
  | {
      readonly kind: "statuses";
      /** Acknowledged by `statuses-stored` with the same number once the statuses are committed. */
      readonly batch: number;
      readonly updates: readonly TaskStatusUpdate[];
    }
  /** The description changed since `hello`. */
  | { readonly kind: "description"; readonly description: NodeDescription }
  /** The availability of the host's engine changed. */
  | { readonly kind: "engine"; readonly health: EngineHealth }
  /** The node has applied the network state of the assignments with this sequence number. */
  | {
      readonly kind: "networks-applied";
      readonly sequence: number;
      /** Tasks that get no new requests, but still have some from the node's router. */
      readonly busyTaskIds: readonly TaskId[];
    }
  /** Only sent to a manager that has sent `routes`. */
  | { readonly kind: "router-report"; readonly report: RouterReport }
  /** The agent missed an increment: send a complete set. */
  | { readonly kind: "resend-assignments" };

export interface TaskStatusUpdate {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
}

export type ManagerMessage =
  | {
      readonly kind: "welcome";
      readonly sessionId: string;
      readonly fence: Fence;
      readonly heartbeatPeriodMs: number;
    }
  | { readonly kind: "assignments"; readonly set: AssignmentSet }
  /** Dependencies are sent ahead if the assignments would be too large with them. */
  | { readonly kind: "dependencies"; readonly dependencies: TaskDependencies }
  /** `host:port` of every manager's gRPC port. */
  | { readonly kind: "managers"; readonly addresses: readonly string[] }
  /** The desired role of the node; sent after the welcome and whenever it changes. */
  | { readonly kind: "role"; readonly role: NodeRole }
  /** The roots of the cluster; sent after the welcome and whenever they change. */
  | ({ readonly kind: "trust" } & TrustedRoots)
  | { readonly kind: "statuses-stored"; readonly batch: number }
  /** Open a `PUBLISH_LOGS` stream to this manager. Only sent to agents that accept it. */
  | ({ readonly kind: "connect-logs" } & StreamTarget)
  /** Open an `OPEN_TUNNEL` stream to this manager. Only sent to agents that accept it. */
  | ({ readonly kind: "connect-tunnel" } & StreamTarget)
  /** Open a `TRANSFER_VOLUME` stream to this manager. Only sent to agents that accept it. */
  | ({ readonly kind: "connect-volume" } & StreamTarget)
  /** An update will replace a task of the node next. Only sent to agents that accept it. */
  | { readonly kind: "prefetch"; readonly request: ImageRequest }
  /** The node is a standby of a service on the network. Only sent to nodes with a pool. */
  | { readonly kind: "prefetch-network"; readonly networkId: string }
  /** A `RouteTable`, serialized once for all routers. Only sent to nodes that have one. */
  | { readonly kind: "routes"; readonly tableJson: string }
  /** Answered with `probe-result`. Only sent to agents that accept it. */
  | ({ readonly kind: "probe" } & Probe)
  /** An absent field keeps its last value. */
  | {
      readonly kind: "heartbeat-received";
      readonly heartbeatPeriodMs?: number;
      /** Number of nodes, rounded down to hundreds. */
      readonly clusterSize?: number;
    }
  /**
   * The node was removed from the cluster and must stop all tasks. May be sent instead of the
   * welcome, but never to a node that the manager merely does not know.
   */
  | { readonly kind: "removed"; readonly fence: Fence };
