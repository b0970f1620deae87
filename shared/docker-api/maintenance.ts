/** The plan of a drain, and the progress of `skep cluster reboot`. Extensions to Docker's API. */
import type { Static } from "@sinclair/typebox";

import { choice, Flag, mapOf, reply, Text, TextList, Uint64 } from "./schema.js";

/** The nodes are drained together. */
export const DrainPlanRequest = reply(
  { Nodes: TextList },
  {
    HasDeadline: Flag,
    IgnoreMinAvailable: Flag,
    /**
     * Which volumes move with their tasks. `single` takes the volumes of services with one replica,
     * and `all` takes all except those of `Members`.
     */
    TakeVolumes: choice("single", "all"),
    /** The ids of the nodes that get the volumes if they can. */
    Prefer: TextList,
  },
);
export type DrainPlanRequest = Static<typeof DrainPlanRequest>;

/** Begins an operation that moves the volumes of the nodes, and then drains the nodes. */
export const DrainRequest = reply(
  { Nodes: TextList, TakeVolumes: choice("single", "all") },
  {
    Prefer: TextList,
    IgnoreMinAvailable: Flag,
    /** The nanoseconds from the end of the moves to the drain's deadline. */
    Within: Uint64,
    /** The nanoseconds that one move, or the wait before it, may take. The default is 30 minutes. */
    StepTimeout: Uint64,
  },
);
export type DrainRequest = Static<typeof DrainRequest>;

/** Begins an operation that moves the volumes with these keys, and their groups, to one node. */
export const HandoverRequest = reply({ Successor: Text, Volumes: TextList }, {});
export type HandoverRequest = Static<typeof HandoverRequest>;

export interface DrainPlan {
  readonly Services: readonly DrainedService[];
  readonly Moves: readonly PlannedMove[];
  /** The sets with a standby, which any drain moves. Managers before release 0.6.0 leave it out. */
  readonly Switches?: readonly PlannedMove[];
  /** The standbys of the whole cluster that are yet to catch up, in one sentence for each set. */
  readonly LateStandbys?: readonly string[];
  readonly Members: readonly MemberVolume[];
  /** Managers of release 0.4.0 leave it out. */
  readonly UnconfirmedMembers?: readonly UnconfirmedMember[];
  /** Why the drain would not end, each with its remedy. */
  readonly Obstacles: readonly string[];
}

export interface DrainedService {
  readonly ID: string;
  readonly Name: string;
  readonly Tasks: readonly DrainedTask[];
  /** The number of its ready tasks after the drain. */
  readonly After: number;
  /**
   * The service has no ready task until one has moved (`brief`), or for as long as the drain lasts.
   */
  readonly Interruption?: "brief" | "lasting";
  /** The service's primary is on one of the nodes. */
  readonly HasPrimary: boolean;
}

export interface DrainedTask {
  /** The task's name, such as `web.2`. */
  readonly Name: string;
  /**
   * `moves`: it is replaced on another node. `waits`: no other node can take it. `ends`: its service is
   * global. `stops`: it is not replaced. `aborts`: it is a job. `blocks`: it would go on running.
   */
  readonly Outcome: "moves" | "waits" | "ends" | "stops" | "aborts" | "blocks";
  readonly Reason?: string;
}

/** The move of one group of volumes, or of one set. */
export interface PlannedMove {
  readonly Keys: readonly string[];
  readonly FromID: string;
  readonly ToID: string;
  readonly To: string;
}

/** A volume that is declared replicated, and whose data the replicas on other nodes have. */
export interface MemberVolume {
  readonly Key: string;
  readonly ServiceIDs: readonly string[];
}

/** A volume that is declared replicated, but may have data that the replicas on other nodes lack. */
export interface UnconfirmedMember {
  readonly Key: string;
  readonly Reason: string;
}

/** The host whose turn has begun, with the state to which it must return. */
export const RebootTurn = reply(
  {
    NodeID: Text,
    Availability: choice("active", "pause", "drain"),
    /** The number of ready tasks that each service must have again, by its id. */
    Ready: mapOf(Uint64),
  },
  {
    /** The id of the boot that must end. It is set once the user's command has succeeded. */
    BootID: Text,
  },
);
export type RebootTurn = Static<typeof RebootTurn>;

/** `Done` has the ids of nodes. `Commands` has the digest of the command that has run on each node. */
export const RebootProgress = reply(
  { Done: TextList, Commands: mapOf(Text) },
  { Turn: RebootTurn },
);
export type RebootProgress = Static<typeof RebootProgress>;

export interface RebootStatus {
  /**
   * The version changes whenever the lease is renewed. It is 0 if there is no unfinished reboot.
   */
  readonly Version: number;
  /** A client has begun, and has not released its lease. */
  readonly IsHeld: boolean;
  /** The time since the last renewal, by the managers' clocks. */
  readonly IdleSeconds: number;
  readonly Progress: RebootProgress;
}

/** The client chooses `Holder`. `acquire` needs the `Version` that it has read. Each can be repeated. */
export const RebootUpdate = reply(
  { Holder: Text, Action: choice("acquire", "renew", "release", "finish") },
  { Version: Uint64, Progress: RebootProgress },
);
export type RebootUpdate = Static<typeof RebootUpdate>;

export interface MaintenanceRoutes {
  "POST /skep/v1/drain": { body: DrainRequest; response: { readonly ID: string } };
  "POST /skep/v1/nodes/:id/handover": { body: HandoverRequest; response: { readonly ID: string } };
  "POST /skep/v1/drain/plan": { body: DrainPlanRequest; response: DrainPlan };
  "GET /skep/v1/reboot": { response: RebootStatus };
  "POST /skep/v1/reboot": { body: RebootUpdate; response: undefined };
}
