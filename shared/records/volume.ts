/**
 * The record of a volume. It outlives services and nodes. Its key is the volume's name, and `NAME@SLOT`
 * for each further volume of that name where replicas have their own. The key never changes, and also
 * names the volume's backups in the repository.
 */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text, TextList, TextMap } from "../docker-api/schema.js";
import type { NodeId, ServiceId } from "../model/ids.js";
import { BackupLog } from "./backups.js";
import { DistributedContent } from "./distributed-content.js";

/** What a deployment knew when it took a snapshot of its stack's volumes. All copies of the snapshot have the same. */
export const ReleaseSnapshot = Type.Object({
  stack: Text,
  /** The digest of the stack as the deployment found it. A rollback to that state can restore the snapshot. */
  digest: Text,
  /** The ids of the copies that were current. */
  originals: TextList,
  /** Tasks with a later version have started after the snapshot. */
  sequence: Type.Number(),
  /** The name of a service that could still serve, if there was one. */
  servedBy: Type.Optional(Text),
});
export type ReleaseSnapshot = Static<typeof ReleaseSnapshot>;

/** One volume of one engine. */
export const VolumeCopy = Type.Object({
  /** It is stored on the disk, so it outlasts a change of the node's id, and of the copy's name. */
  id: Text,
  /** Its name in the engine. Tasks can mount only a copy that has the volume's name. */
  name: Text,
  /** The node that reported it last, which may have been removed since. */
  nodeId: Type.Unsafe<NodeId>(Text),
  hostname: Text,
  /**
   * `current`: tasks use it; a volume has at most one. `kept`: it stays until a user removes it.
   * `scratch`: an operation builds or reads it, and it is removed when that ends.
   */
  role: choice("current", "kept", "scratch"),
  origin: Type.Object({
    /** `found`: it was made by hand, or before its record. */
    kind: choice("empty", "found", "archive", "backup", "restore", "recovery", "move", "release"),
    atMs: Type.Number(),
    /** The id of the snapshot, the host name of the original, or the number of the release that it precedes. */
    from: Type.Optional(Text),
    operationId: Type.Optional(Text),
    /** Present if the copy is the clone of a standby, with the time of its content. `from` is the lost primary. */
    momentMs: Type.Optional(Type.Number()),
  }),
  /**
   * Copies that descend from each other share it, and an empty start begins a new one. Backups displace
   * only those of their own lineage. It is empty for content that is older than its record.
   */
  lineage: Text,
  /** Its label `skep.restored`, as last reported. */
  restoredMs: Type.Optional(Type.Number()),
  /** When it stopped being current. Copies that were replaced together have the same time. */
  replacedAtMs: Type.Optional(Type.Number()),
  /** A standby has replaced it, and lacks what was written to it since this time. */
  unsentSinceMs: Type.Optional(Type.Number()),
  /** When an operation made it current although a restored state still awaited nodes. Their copies do not replace it. */
  chosenAtMs: Type.Optional(Type.Number()),
  /**
   * It is the snapshot before a release, and no task has used it. Later snapshots displace it.
   * A scratch copy with this field is being taken.
   */
  snapshot: Type.Optional(ReleaseSnapshot),
  /** The name that the leader gives it as soon as its node answers. */
  renameTo: Type.Optional(Text),
  /** The slots that a recovery was to bring back, and that have not run on this copy yet. */
  unstarted: Type.Optional(TextList),
  /**
   * `earlier-epoch`: the state was restored since the copy became current, so its absence would not prove
   * that a user has removed it. `missing`: it is absent, and may have moved to a host that has not reported.
   */
  doubt: Type.Optional(choice("earlier-epoch", "missing")),
});
export type VolumeCopy = Static<typeof VolumeCopy>;

/** A service whose tasks have served with the volume, and could write to it. */
export const VolumeWriter = Type.Object({
  service: Text,
  /** The source as the service's mount has it, with its subpath. */
  location: Text,
  /** When the service gave the mount up, or was removed. */
  leftAtMs: Type.Optional(Type.Number()),
});
export type VolumeWriter = Static<typeof VolumeWriter>;

/** It is present while a service asks for a standby, and until a standby whose primary is lost has been used or given up. */
export const Standby = Type.Object({
  /** An older standby is not started without a user. */
  maxAgeMs: Type.Number(),
  /** The stack whose volumes on one node are a set. Empty if the volume's services belong to none. */
  stack: Text,
  /** Absent while no node can be the standby, or the current copy is not in the pool yet. */
  node: Type.Optional(
    Type.Object({
      id: Type.Unsafe<NodeId>(Text),
      hostname: Text,
      /** The current copy for which it was chosen. */
      copyId: Text,
      leaseId: Text,
      sinceMs: Type.Number(),
    }),
  ),
  /** This node receives rounds too, and takes the place of `node` once it has a moment. */
  nextNodeId: Type.Optional(Type.Unsafe<NodeId>(Text)),
  /** No service asks for the standby any more. It counts until the leader has heard from its primary. */
  isEnding: Type.Optional(Type.Boolean()),
});
export type Standby = Static<typeof Standby>;

export const VolumeFacts = Type.Object({
  /** The name that tasks mount, with placeholders filled in. */
  name: Text,
  /** The cluster's epoch. In a later one, the disks may be ahead of this record. */
  epoch: Type.Number(),
  /** The slots whose content it holds: `db.1`, or `agent.NODE_ID` in a global service. */
  slots: TextList,
  copies: Type.Array(VolumeCopy),
  /** What it was created with. The engine applies no later change of these. */
  options: Type.Object({ driver: TextMap, labels: TextMap }),
  policy: Type.Optional(
    Type.Object({
      /** As `parseBackupPolicy` reads them. */
      settings: TextMap,
      /** The service that runs the policy's commands. It may have been removed. */
      serviceId: Type.Unsafe<ServiceId>(Text),
      /** The content is not that of one copy. `source` is the name as the service's mount has it. */
      distributed: Type.Optional(
        Type.Object({ kind: choice("replicated", "shared"), source: Text }),
      ),
    }),
  ),
  /** The key of the record that has the backups of the replicated data in this volume. */
  memberOf: Type.Optional(Text),
  content: Type.Optional(DistributedContent),
  writers: Type.Optional(Type.Array(VolumeWriter)),
  /** Since when the node of the current copy is down. Only the volumes of replicas have it. */
  downSinceMs: Type.Optional(Type.Number()),
  standby: Type.Optional(Standby),
  /** The former primaries and standbys that still have snapshots, and since when no round has needed them. */
  unusedSnapshots: Type.Optional(
    Type.Array(Type.Object({ nodeId: Type.Unsafe<NodeId>(Text), sinceMs: Type.Number() })),
  ),
  /** The nodes that may still have snapshots of content that a user has removed. */
  snapshotsToDrop: Type.Optional(Type.Array(Type.Unsafe<NodeId>(Text))),
  backups: BackupLog,
});
export type VolumeFacts = Static<typeof VolumeFacts>;

export interface Volume extends Readonly<VolumeFacts> {
  readonly key: string;
}
