/**
 * The record of an operation on a group of volumes. Its key is its id. A new leader continues from it.
 *
 * Each kind has its own fields: first those of its request, and then those of its phases, in the order in which it
 * stores them. A field is required only if every release has always stored it for that kind.
 */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, Text, TextList } from "../docker-api/schema.js";
import type { NodeId, TaskId } from "../model/ids.js";
import { DistributedContent } from "./distributed-content.js";

export const EndedOperation = Type.Object({
  id: Text,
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
  /**
   * `recovery`: the policy began a restore because the volumes' node is lost, or the revert of such a restore.
   * `standby`: the move is a conversion.
   */
  by: choice("user", "schedule", "recovery", "standby"),
  startedAtMs: Type.Number(),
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

const PART = {
  /** The key of the copy's volume. */
  key: Text,
  copyId: Text,
  /** The copy that was current when the part was planned. */
  formerId: Type.Optional(Text),
};

/** A copy that an operation builds, or returns to. `source` says where its content comes from. */
export const Part = Type.Union([
  Type.Object({ ...PART, source: choice("backup"), snapshotId: Text }),
  Type.Object({ ...PART, source: choice("kept", "standby") }),
  /** `via`: the copy is a clone, of the last round to another node or of a snapshot on its own. Otherwise rsync fills it. */
  Type.Object({
    ...PART,
    source: choice("current"),
    via: Type.Optional(choice("rounds", "snapshot")),
  }),
]);
export type Part = Static<typeof Part>;

/** The tasks that mount the current copies of these volumes are stopped. Their nodes have the hold already. */
export const Stop = Type.Object({
  holdId: Text,
  volumes: TextList,
  /** A move has copied for the last time and sealed the hold, and waits for its deployment. */
  isSealed: Type.Optional(Flag),
});
export type Stop = Static<typeof Stop>;

/** `keptId` names the backup of the former content, and `done` is the result. */
export const Overwrite = Type.Object({ keptId: Type.Optional(Text), done: Type.Optional(Text) });
export type Overwrite = Static<typeof Overwrite>;

const NodeIdText = Type.Unsafe<NodeId>(Text);

const COMMON = {
  id: Text,
  startedAtMs: Type.Number(),
  epoch: Type.Number(),
  /** The keys of the volumes, or `CLUSTER_BACKUP`. Each is in at most one operation. */
  volumes: TextList,
  /** Where it runs, or puts the volumes. */
  nodeId: Type.Optional(NodeIdText),
  /** What it does now, for users. */
  step: Text,
  progress: Type.Optional(Type.Object({ bytes: Type.Number(), totalBytes: Type.Number() })),
  /** The number of leaders that have begun it. */
  attempts: Type.Optional(Type.Number()),
  /** The hash of its volumes' policies when it began. Release 0.4.0 stored none. */
  policies: Type.Optional(Text),
};

/** The keys in `volumes` that a user or their own schedule asked for. The others belong to their group. */
const Named = TextList;

const NODE_CHOICE = {
  /** The user has named no node, so another one takes over if this one has no room. */
  mayChangeNode: Type.Optional(Flag),
};

const BACKUP_CHOICE = {
  /** The beginning of the id of the snapshot to read. */
  snapshotId: Type.Optional(Text),
  /** The newest snapshots up to this time are read. */
  untilMs: Type.Optional(Type.Number()),
};

const MINIMUMS = {
  /** The operation stops tasks even if their services fall below their minimums. */
  ignoresMinimum: Type.Optional(Flag),
  /** This is stored before `stop`. The tasks on these volumes no longer count towards the minimums of their services. */
  claimed: Type.Optional(TextList),
};

/**
 * A backup, a restore or a revert is local when it is requested. If the leader finds replicated or shared data when it
 * begins the operation, it adds `access`, and the operation is of the distributed kind from then on.
 */
const LOCAL = { access: Type.Optional(Type.Never()) };
const DISTRIBUTED = {
  access: Type.Object({
    /** The task that runs the dump and the load. */
    taskId: Type.Optional(Type.Unsafe<TaskId>(Text)),
    /** The tasks or nodes on which the operation has failed. */
    failures: Type.Array(Type.Object({ id: Text, message: Text })),
  }),
};

/** The phases of an operation that makes other copies current. */
const REPLACEMENT = {
  parts: Type.Optional(Type.Array(Part)),
  stop: Type.Optional(Stop),
  /** The parts are the current copies. Tasks with a later version than `sequence` use them. */
  committed: Type.Optional(Type.Object({ message: Text, sequence: Type.Number() })),
};

const REVOCATION = {
  /** The ids of the leases that nobody renews while it runs, because it replaces their copies on another node. */
  revokes: Type.Optional(TextList),
};

const STANDBY_CHOICE = {
  /** The source is the standby on the operation's node. It has all volumes of a set, which may be several groups. */
  fromStandby: Type.Optional(Flag),
};

/** The phases of an operation that overwrites replicated or shared data. */
const OVERWRITING = {
  /** The beginning of the id of the snapshot to write. The operation stores its choice here. */
  snapshotId: Type.Optional(Text),
  stop: Type.Optional(Stop),
  /** The time of the backup that the operation is taking. */
  momentMs: Type.Optional(Type.Number()),
  /** This is stored before the data is overwritten. */
  overwrite: Type.Optional(Overwrite),
  /** What the volume's record said before the overwrite. It is stored again if the overwrite has changed nothing. */
  formerContent: Type.Optional(DistributedContent),
  /** A user has cancelled it during a load, whose exit status may still say that nothing was changed. */
  cancelledAtMs: Type.Optional(Type.Number()),
};

const BACKUP = {
  ...COMMON,
  operation: choice("backup"),
  by: choice("user", "schedule"),
  named: Named,
  /** An operator began this backup. Such backups are counted apart, so they displace no scheduled backup. */
  isByOperator: Type.Optional(Flag),
  /** The time of its snapshots. */
  momentMs: Type.Optional(Type.Number()),
  /** It has finished its uploads, and removes old backups of these volumes. */
  pruning: Type.Optional(TextList),
};

/** Backs up a group of volumes of one node, or the state of the cluster. */
export const LocalBackup = Type.Object({
  ...BACKUP,
  ...LOCAL,
  /** The copies of the volumes that are pooled, or whose policy stops their services. They are planned before `momentMs`. */
  parts: Type.Optional(Type.Array(Part)),
  ...MINIMUMS,
  stop: Type.Optional(Stop),
});
export type LocalBackup = Static<typeof LocalBackup>;

export const DistributedBackup = Type.Object({ ...BACKUP, ...DISTRIBUTED });
export type DistributedBackup = Static<typeof DistributedBackup>;

const RESTORE = {
  ...COMMON,
  operation: choice("restore"),
  ...BACKUP_CHOICE,
  /** The restore first dumps the restored copy of the service. `snapshotId` then names that dump. */
  usesRestoredCopy: Type.Optional(Flag),
  /** A restore of replicated or shared data takes no backup of the present content. */
  discardsCurrent: Type.Optional(Flag),
};

export const LocalRestore = Type.Object({
  ...RESTORE,
  ...LOCAL,
  by: choice("user"),
  named: Named,
  ...NODE_CHOICE,
  /** The time of the dump of the restored copy, while that dump is taken. */
  momentMs: Type.Optional(Type.Number()),
  ...REVOCATION,
  ...REPLACEMENT,
});
export type LocalRestore = Static<typeof LocalRestore>;

/** The restore of whole groups that their policy began, because their node is lost. */
export const Recovery = Type.Object({
  ...COMMON,
  ...LOCAL,
  operation: choice("restore"),
  by: choice("recovery"),
  nodeId: NodeIdText,
  ...STANDBY_CHOICE,
  ...REVOCATION,
  ...REPLACEMENT,
});
export type Recovery = Static<typeof Recovery>;

/** A recovery, which names no volume, gets this kind if its policy has changed meanwhile. */
export const DistributedRestore = Type.Object({
  ...RESTORE,
  ...DISTRIBUTED,
  by: choice("user", "recovery"),
  named: Type.Optional(Named),
  ...OVERWRITING,
});
export type DistributedRestore = Static<typeof DistributedRestore>;

const REVERT = {
  ...COMMON,
  operation: choice("revert"),
  /** `recovery`: the revert undoes a recovery, or takes its place. */
  by: choice("user", "recovery"),
  named: Named,
  /** The name or id of the kept copy or backup to return to. Absent: the one that was replaced last. */
  copy: Type.Optional(Text),
};

/** Returns to kept copies, or goes on with the standby of a lost primary. */
export const LocalRevert = Type.Object({
  ...REVERT,
  ...LOCAL,
  ...STANDBY_CHOICE,
  ...REVOCATION,
  ...REPLACEMENT,
});
export type LocalRevert = Static<typeof LocalRevert>;

/** Returns to the backup that a restore took before it overwrote the data. */
export const DistributedRevert = Type.Object({ ...REVERT, ...DISTRIBUTED, ...OVERWRITING });
export type DistributedRevert = Static<typeof DistributedRevert>;

/** A move keeps a `stop` without volumes after its commit, so that the hold lasts until the originals are removed. */
export const Move = Type.Object({
  ...COMMON,
  operation: choice("move"),
  /** `standby`: it is a conversion, which moves copies into the pool of their own node. */
  by: choice("user", "standby"),
  named: Named,
  nodeId: NodeIdText,
  ...NODE_CHOICE,
  /** The move may stop tasks. */
  mayStop: Type.Optional(Flag),
  /** The id of the deployment that sends the services to the node. The move commits only after that has written their specs. */
  awaitedBy: Type.Optional(Text),
  ...MINIMUMS,
  ...REPLACEMENT,
});
export type Move = Static<typeof Move>;

const VERIFICATION = {
  ...COMMON,
  by: choice("user", "schedule"),
  ...NODE_CHOICE,
  /**
   * The verification is of the first backup of a policy, or is a scheduled one of an archive. It ends without a result
   * if another operation needs its volumes.
   */
  isAutomatic: Type.Optional(Flag),
};

/** Restores backups where they do no harm, and checks them. */
export const Verification = Type.Object({
  ...VERIFICATION,
  operation: choice("verify"),
  named: Named,
  ...BACKUP_CHOICE,
  parts: Type.Optional(Type.Array(Part)),
});
export type Verification = Static<typeof Verification>;

/** Restores the archive into a copy of the service, checks that copy, and removes it. */
export const ArchiveVerification = Type.Object({
  ...VERIFICATION,
  operation: choice("verify-archive"),
  named: Type.Optional(Named),
  /** The archive is restored up to this time. */
  untilMs: Type.Optional(Type.Number()),
});
export type ArchiveVerification = Static<typeof ArchiveVerification>;

/** Restores the archive or a dump into a copy of the service, and leaves that copy running. */
export const RestoreBeside = Type.Object({
  ...COMMON,
  operation: choice("restore-beside"),
  by: choice("user"),
  named: Named,
  ...NODE_CHOICE,
  ...BACKUP_CHOICE,
});
export type RestoreBeside = Static<typeof RestoreBeside>;

/** Connects the repository, and reads it. */
export const SetUp = Type.Object({
  ...COMMON,
  operation: choice("set-up"),
  by: choice("user"),
  named: Named,
  /** The set-up gives the nodes a new key, and removes their former keys from the repository. */
  rotatesKey: Type.Optional(Flag),
});
export type SetUp = Static<typeof SetUp>;

/** Reads the whole repository. */
export const Listing = Type.Object({
  ...COMMON,
  operation: choice("list"),
  by: choice("user", "schedule"),
  named: Type.Optional(Named),
});
export type Listing = Static<typeof Listing>;

/** `operation` tells the kinds apart, together with `by` for a recovery and `access` for distributed data. */
export const VolumeOperation = Type.Union([
  LocalBackup,
  DistributedBackup,
  LocalRestore,
  Recovery,
  DistributedRestore,
  LocalRevert,
  DistributedRevert,
  Move,
  Verification,
  ArchiveVerification,
  RestoreBeside,
  SetUp,
  Listing,
]);
export type VolumeOperation = Static<typeof VolumeOperation>;
