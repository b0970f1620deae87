/** The bodies of `/skep/v1/volumes…`, an extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import type {
  BegunOperation,
  EndedOperationStatus,
  OperationPreview,
  RunningOperation,
  ShownSnapshot,
} from "./backups.js";
import { choice, reply, Text, TextList, Timestamp } from "./schema.js";

export const StandbyStatus = reply(
  {
    /**
     * `preparing`: the volume is being converted, or its standby chosen. `copying`: the first transfer runs.
     * `late`: the rounds fail, or fall behind. `taking-over`: the primary is lost, and the standby is being started.
     */
    State: choice("none", "preparing", "copying", "current", "late", "taking-over"),
    /** An older standby is not started without a user. */
    MaxAgeSeconds: Type.Number(),
  },
  {
    NodeID: Text,
    Hostname: Text,
    /** Absent if the standby has not answered within a second. A list has it only with `?ages=1`. */
    AgeSeconds: Type.Number(),
    /** How much of the first transfer has arrived. */
    CopiedBytes: Type.Number(),
    /** When the last complete round began, if the rounds are late. */
    LateSince: Timestamp,
    /** Why there is no standby, or why the rounds fail. */
    Reason: Text,
    /** Why the services could not start on the standby. */
    Obstacle: Text,
  },
);
export type StandbyStatus = Static<typeof StandbyStatus>;

/** One copy of a volume. Managers of earlier releases send no field from `Key` on. */
export const ClusterVolume = reply(
  {
    /** Its name in the engine, which is the volume's unless it was set aside: `data.kept-ID`. */
    Name: Text,
    NodeID: Text,
    Hostname: Text,
    /** Service and slot that it was created for, `db.1`; empty: none. */
    Slot: Text,
    /** Names of the tasks on the node that use it, without their ids: `db.1`. */
    Tasks: TextList,
  },
  {
    /** None of `Tasks` should run any more. */
    Stopping: Type.Boolean(),
    /** The names of the tasks that this copy keeps on its node, including tasks that wait. */
    Bound: TextList,
    /** When it was restored to replace all earlier copies. */
    RestoredAt: Timestamp,
    /** Names the volume in requests and in the list of backups: `data`, or `data@db.2` for a replica's own. */
    Key: Text,
    CopyID: Text,
    /** Tasks use the `current` copy. A `kept` one stays until a user removes it. An operation builds a `scratch` one. */
    Role: choice("current", "kept", "scratch"),
    Origin: reply(
      {
        Kind: choice(
          "empty",
          "found",
          "archive",
          "backup",
          "restore",
          "recovery",
          "move",
          "release",
        ),
        At: Timestamp,
      },
      {
        /** The id of the backup, the host of the original, or the number of the release. */
        From: Text,
        /** The copy is a standby that has taken over from the host `From`, and this is the time of its content. */
        MomentAt: Timestamp,
      },
    ),
    /** Set for an anonymous volume, which is listed only with `?all=1`: its path in the container, and its last use. */
    Anonymous: reply({ Target: Text, UsedAt: Timestamp }, {}),
    /** It is the snapshot before a release, which later snapshots displace. */
    IsSnapshot: Type.Boolean(),
    /** When it stopped being current. */
    ReplacedAt: Timestamp,
    /** Why it is out of reach: its node is `down`, is `gone` from the cluster, or reports it as `missing`. The last two are listed only with `?all=1`. */
    Unreachable: choice("down", "gone", "missing"),
    /** The keys of the volumes that are moved and restored together, including its own. */
    Group: TextList,
    /** Its service declares that the other replicas have the data too. */
    Replicated: Type.Boolean(),
    /** When the volume's newest good backup began. */
    LastBackupAt: Timestamp,
    /** What follows the loss of its node, if the group has `recover_after`: a recovery after this time, or why none. */
    Recovery: reply({}, { AfterSeconds: Type.Number(), Obstacle: Text }),
    /** The current copy has it, if the volume should have a standby. */
    Standby: StandbyStatus,
  },
);
export type ClusterVolume = Static<typeof ClusterVolume>;

export const ClusterVolumes = Type.Array(ClusterVolume);

/** A volume with all its copies. */
export interface VolumeStatus {
  readonly Key: string;
  readonly Name: string;
  readonly Slots: readonly string[];
  readonly Group: readonly string[];
  readonly Copies: readonly ClusterVolume[];
  /** The driver's options and the labels that it was created with. */
  readonly Options: Readonly<Record<string, string>>;
  readonly Labels: Readonly<Record<string, string>>;
  /** The settings of its backup policy. */
  readonly Policy?: Readonly<Record<string, string>>;
  readonly Standby?: StandbyStatus;
  readonly LastBackup?: ShownSnapshot;
  readonly Running?: RunningOperation;
  /** Newest first. */
  readonly History: readonly EndedOperationStatus[];
}

/** `GET /skep/v1/volumes/{name}/revert/plan` */
export interface RevertPlan extends OperationPreview {
  /** The kept copy that becomes current. */
  readonly Copy?: {
    readonly ID: string;
    readonly Name: string;
    readonly NodeID: string;
    readonly Hostname: string;
  };
  /** The standby on which the services start. It has no age while its rounds are on time. */
  readonly Standby?: {
    readonly NodeID: string;
    readonly Hostname: string;
    readonly AgeSeconds?: number;
  };
  /** The kept backup that overwrites replicated or shared data. */
  readonly Backup?: ShownSnapshot;
}

/** `POST /skep/v1/volumes/{name}/content` */
export interface VolumeCreateResponse {
  readonly NodeID: string;
  readonly Hostname: string;
  /** What this copy means for the tasks, if other nodes have one too. */
  readonly Warnings?: readonly string[];
}

export interface VolumeRoutes {
  "GET /skep/v1/volumes": { response: readonly ClusterVolume[] };
  "GET /skep/v1/volumes/:id": { response: VolumeStatus };
  "GET /skep/v1/volumes/:id/content": { download: true };
  "POST /skep/v1/volumes/:id/content": { upload: true; response: VolumeCreateResponse };
  "DELETE /skep/v1/volumes/:id": { response: undefined };
  "DELETE /skep/v1/volumes/:id/copies/:copy": { response: undefined };
  "DELETE /skep/v1/volumes/:id/copies/:copy/snapshots": { response: undefined };
  "POST /skep/v1/volumes/:id/move": { response: BegunOperation };
  "GET /skep/v1/volumes/:id/revert/plan": { response: RevertPlan };
  "POST /skep/v1/volumes/:id/revert": { response: BegunOperation };
  "POST /skep/v1/volumes/:id/assign": { response: BegunOperation };
  "POST /skep/v1/volumes/:id/cancel": { response: undefined };
  "GET /skep/v1/volume-status": { response: readonly VolumeStatus[] };
}
