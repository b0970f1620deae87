/** What the cluster knows of its repository, and of the backups of a volume or of its own state. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text, TextList } from "../docker-api/schema.js";
import { EndedOperation } from "./volume-operation.js";

export const Snapshot = Type.Object({
  id: Text,
  /** The backups that one operation took of a group have the same time. */
  atMs: Type.Number(),
  content: choice("files", "dump", "state"),
  bytes: Type.Number(),
  /** The lineage of the copy that was read. If it is absent, the lineage is the empty one. */
  lineage: Type.Optional(Text),
  /** The result of its last verification. */
  check: Type.Optional(choice("passed", "failed")),
  /**
   * The snapshot has passed a verification that no user or schedule asked for, so `keep` applies to
   * it as to any other.
   */
  mayExpire: Type.Optional(Type.Boolean()),
});
export type Snapshot = Static<typeof Snapshot>;

/** A span of the archive. Any time between its ends can be restored, unless `reachedMs` is earlier. */
export const ArchiveSpan = Type.Object({
  id: Text,
  fromMs: Type.Number(),
  /** Absent while the span gets every new commit. */
  toMs: Type.Optional(Type.Number()),
  /** The span has all commits up to this time. A span with an end has it only if that end is uncertain. */
  reachedMs: Type.Optional(Type.Number()),
  /** The size of a restored copy. */
  bytes: Type.Number(),
});
export type ArchiveSpan = Static<typeof ArchiveSpan>;

/** What the primary of replicated data has last reported of its archive. */
export const Archive = Type.Object({
  address: Text,
  /** Identifies the database. It stays the same if the database is restored from the archive. */
  database: Text,
  /** The spans, with the newest last. */
  spans: Type.Array(ArchiveSpan),
  /** Why new commits do not reach the archive, or why its upkeep fails. */
  problem: Type.Optional(Text),
});
export type Archive = Static<typeof Archive>;

/** How far the backups of one policy are known to restore. */
export const FirstVerification = Type.Object({
  /** The hash of the policy and of the repository's address. */
  policy: Text,
  /** The time of the first backup that was taken with this policy. */
  sinceMs: Type.Number(),
  /** `retry`: one attempt has ended without a verdict. After `failed`, the next backup makes it `due` again. */
  state: choice("due", "retry", "failed", "passed"),
});
export type FirstVerification = Static<typeof FirstVerification>;

export const BackupLog = Type.Object({
  /** The newest good backups in the repository when it was last read, newest first. */
  snapshots: Type.Array(Snapshot),
  /** Snapshots that restic stored although it could not read every file, or that a failed restore has not needed. They are yet to be removed. */
  incomplete: TextList,
  /** A backup was stored, and `keep` has not been applied since. */
  needsPruning: Type.Optional(Type.Boolean()),
  /** When the newest good backup began. */
  lastGoodMs: Type.Optional(Type.Number()),
  /** Absent if all backups are of release 0.4.0 or earlier, or of another cluster. */
  firstVerification: Type.Optional(FirstVerification),
  /** Absent while nothing asks for backups. */
  plan: Type.Optional(
    Type.Object({
      /** The hash of the schedules. A change of them begins a new plan, so that it starts no operation. */
      schedules: Text,
      sinceMs: Type.Number(),
      /** The next scheduled operation of each kind is the first after this time. */
      backupAfterMs: Type.Number(),
      verifyAfterMs: Type.Number(),
    }),
  ),
  /** Absent while the archive is off. */
  archive: Type.Optional(Archive),
  /** The past operations of all kinds, newest first. */
  history: Type.Array(EndedOperation),
});
export type BackupLog = Static<typeof BackupLog>;

/** There is one such record, with the key `CLUSTER_BACKUP`. The credentials are in a secret. */
export const RepositoryFacts = Type.Object({
  /** Absent until the repository is set up. `RepositorySettings` describes the fields. */
  settings: Type.Optional(
    Type.Object({
      repository: Text,
      image: Text,
      schedule: Text,
      timezone: Type.Optional(Text),
      keep: Text,
    }),
  ),
  /** The last epoch of the cluster in which the leader tried to list the whole repository. */
  listedEpoch: Type.Optional(Type.Number()),
  /** The last epoch in which the listing succeeded. In a later one, volumes may have backups that their records lack. */
  knownEpoch: Type.Optional(Type.Number()),
  /** Backups up to this time may have passed a check that a restored state does not know. */
  checksLostMs: Type.Optional(Type.Number()),
  /** The id of the last operation that has removed the former keys of the nodes. */
  keyRotationId: Type.Optional(Text),
  /** The backups of the cluster's state. */
  backups: BackupLog,
});
export type RepositoryFacts = Static<typeof RepositoryFacts>;
