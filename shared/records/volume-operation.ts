/** The record of an operation on a group of volumes. Its key is its id. A new leader continues from it. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text, TextList } from "../docker-api/schema.js";
import type { NodeId, TaskId } from "../model/ids.js";
import { DistributedContent } from "./distributed-content.js";

const REQUEST = {
  id: Text,
  /**
   * `revert` returns to kept copies. `set-up` and `list` concern the whole repository. `restore-beside` leaves
   * a restored copy of the service running, and `verify-archive` checks such a copy and removes it.
   */
  operation: choice(
    "backup",
    "restore",
    "verify",
    "move",
    "revert",
    "set-up",
    "list",
    "restore-beside",
    "verify-archive",
  ),
  /** `recovery`: the policy began a restore because the volumes' node is lost, or the revert of such a restore. */
  by: choice("user", "schedule", "recovery"),
  startedAtMs: Type.Number(),
};

export const EndedOperation = Type.Object({
  ...REQUEST,
  endedAtMs: Type.Number(),
  result: choice("completed", "failed"),
  message: Text,
  /** The cause of a failure, if it is one of these three. `check`: a verification has found the backup unusable. */
  reason: Type.Optional(choice("cancelled", "check", "repository")),
  /**
   * Present if an earlier operation of this kind has failed. If this operation began at or after this time and
   * failed too, the failure counts as lasting.
   */
  lastingFromMs: Type.Optional(Type.Number()),
  /** A restore or a revert has failed before it changed any data. */
  changedNothing: Type.Optional(Type.Boolean()),
  /** The id of the automatic verification that began when this backup ended. */
  verificationId: Type.Optional(Text),
});
export type EndedOperation = Static<typeof EndedOperation>;

/** A copy that an operation builds, or returns to. */
export const Part = Type.Object({
  /** The key of the copy's volume. */
  key: Text,
  copyId: Text,
  /** Where its content comes from. */
  source: choice("backup", "current", "kept"),
  snapshotId: Type.Optional(Text),
  /** The copy that was current when the part was planned. */
  formerId: Type.Optional(Text),
});
export type Part = Static<typeof Part>;

export const VolumeOperation = Type.Object({
  ...REQUEST,
  epoch: Type.Number(),
  /** The keys of the volumes, or `CLUSTER_BACKUP`. Each is in at most one operation. */
  volumes: TextList,
  /** Where it runs, or puts the volumes. */
  nodeId: Type.Optional(Type.Unsafe<NodeId>(Text)),
  /** The user has named no node, so another one takes over if this one has no room. */
  mayChangeNode: Type.Optional(Type.Boolean()),
  /** What it does now, for users. */
  step: Text,
  progress: Type.Optional(Type.Object({ bytes: Type.Number(), totalBytes: Type.Number() })),
  /** The tasks that mount the current copies of these volumes are stopped. Their nodes have the hold already. */
  stop: Type.Optional(Type.Object({ holdId: Text, volumes: TextList })),
  /** This is stored before `stop`. The tasks on these volumes no longer count towards the minimums of their services. */
  claimed: Type.Optional(TextList),
  /** The operation stops tasks even if their services fall below their minimums. */
  ignoresMinimum: Type.Optional(Type.Boolean()),
  /** The keys in `volumes` that a user or their own schedule asked for. The others belong to their group. */
  named: Type.Optional(TextList),
  /** The beginning of the id of the snapshot to read. */
  snapshotId: Type.Optional(Text),
  /** The newest snapshots up to this time are read. */
  untilMs: Type.Optional(Type.Number()),
  /** A restore first dumps the restored copy of the service. `snapshotId` then names that dump. */
  usesRestoredCopy: Type.Optional(Type.Boolean()),
  /** The name or id of the kept copy to return to. Absent: the one that was replaced last. */
  copy: Type.Optional(Text),
  /** A set-up gives the nodes a new key, and removes their former keys from the repository. */
  rotatesKey: Type.Optional(Type.Boolean()),
  /** A move may stop tasks. */
  mayStop: Type.Optional(Type.Boolean()),
  /** An operator began this backup. Such backups are counted apart, so they displace no scheduled backup. */
  isByOperator: Type.Optional(Type.Boolean()),
  /** A verification of the first backup of a policy. It ends without a result if another operation needs its volumes. */
  isAutomatic: Type.Optional(Type.Boolean()),
  /** The hash of its volumes' policies when it began. */
  policies: Type.Optional(Text),
  /** The number of leaders that have begun it. */
  attempts: Type.Optional(Type.Number()),
  parts: Type.Optional(Type.Array(Part)),
  /** Present once an operation on replicated or shared data has begun. */
  access: Type.Optional(
    Type.Object({
      /** The task that runs the dump and the load. */
      taskId: Type.Optional(Type.Unsafe<TaskId>(Text)),
      /** The tasks or nodes on which it has failed. */
      failures: Type.Array(Type.Object({ id: Text, message: Text })),
    }),
  ),
  /** A restore of replicated or shared data takes no backup of the present content. */
  discardsCurrent: Type.Optional(Type.Boolean()),
  /** Stored before such data is overwritten. `keptId` names the backup of the former content, and `done` is the result. */
  overwrite: Type.Optional(Type.Object({ keptId: Type.Optional(Text), done: Type.Optional(Text) })),
  /** A user has cancelled it during a load, whose exit status may still say that nothing was changed. */
  cancelledAtMs: Type.Optional(Type.Number()),
  /** What the volume's record said before the overwrite. It is stored again if the overwrite has changed nothing. */
  formerContent: Type.Optional(DistributedContent),
  /** The time of a backup's snapshots. */
  momentMs: Type.Optional(Type.Number()),
  /** A backup has finished its uploads, and removes old backups of these volumes. */
  pruning: Type.Optional(TextList),
  /** The parts are the current copies. Tasks with a later version than `sequence` use them. */
  committed: Type.Optional(Type.Object({ message: Text, sequence: Type.Number() })),
});
export type VolumeOperation = Static<typeof VolumeOperation>;
