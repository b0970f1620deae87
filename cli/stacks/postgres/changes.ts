/** What is new in the recipe for PostgreSQL since release 0.4.0, in the words that its users read. */

export interface RecipeChange {
  readonly id: string;
  /** `skep deploy` mentions only the fixes that a project lacks. */
  readonly kind: "fix" | "feature";
  readonly summary: string;
}

/**
 * The number of entries is the recipe's revision, which services store. The copies in projects store the ids.
 * So a released entry is never changed, moved or removed.
 */
export const POSTGRES_CHANGES: readonly RecipeChange[] = [
  {
    id: "point-in-time",
    kind: "feature",
    summary: "The database can be restored as it was at any second, beside the live one.",
  },
  {
    id: "programs-directory",
    kind: "fix",
    summary: "The scripts are in programs/, because many .gitignore files drop bin/.",
  },
  {
    id: "etcd-identity",
    kind: "fix",
    summary: "A removed member of etcd can no longer join the members that replace it.",
  },
  {
    id: "dump-room",
    kind: "fix",
    summary: "Dumps and restores no longer fill the database's disk, and dumps prefer a standby.",
  },
  {
    id: "password-change",
    kind: "fix",
    summary: "The password changes with one command, and the application stays up.",
  },
  {
    id: "setup-tried",
    kind: "fix",
    summary: "A mistake in setup.sql fails the deployment, instead of a later failover or restore.",
  },
  {
    id: "settings-applied",
    kind: "fix",
    summary: "A setting such as max_connections takes effect, or is refused.",
  },
  {
    id: "etcd-stall",
    kind: "fix",
    summary: "A short stall of etcd's leader no longer makes a healthy primary step down.",
  },
  {
    id: "collation",
    kind: "fix",
    summary: "Moving a database in keeps its collation, or says that the order of rows changes.",
  },
  {
    id: "full-disk",
    kind: "fix",
    summary: "A primary whose disk is full hands over to a member that has room.",
  },
  {
    id: "archive-storage",
    kind: "fix",
    summary: "The archive copes with idle limits of SFTP, throttling, and any host key or region.",
  },
  {
    id: "archive-expiry",
    kind: "fix",
    summary: "A failed removal of the archive's old backups is repeated, and is a problem.",
  },
  {
    id: "archive-reached",
    kind: "fix",
    summary: "The archive reports the time up to which it has all commits.",
  },
  {
    id: "setup-awaited",
    kind: "fix",
    summary: "A deployment no longer succeeds before the new primary has begun setup.sql.",
  },
  {
    id: "own-service",
    kind: "feature",
    summary: "The recipe takes the place of a project's own PostgreSQL, and moves its data in.",
  },
  {
    id: "hung-shutdown",
    kind: "fix",
    summary: "A shutdown that hangs after a full disk is ended.",
  },
  {
    id: "backup-after-promotion",
    kind: "fix",
    summary: "The archive's backup no longer fails just after a change of the primary.",
  },
  {
    id: "diverged-standby",
    kind: "fix",
    summary: "A former primary that was stopped during its crash recovery returns as a standby.",
  },
  {
    id: "promoted-first",
    kind: "fix",
    summary: "Clients no longer reach an elected member before its promotion begins.",
  },
];
