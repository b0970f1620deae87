/**
 * Skep's snapshots in a repository. Each has the tag `skep`, the volume's name as its host, and one
 * path, which says what it contains.
 */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { BackupRecord, BackupRequest, BackupSnapshot } from "../../../shared/model/backup.js";

export const SNAPSHOT_TAG = "skep";
/** `keep` counts the snapshots with this tag separately, or an operator could displace all others. */
export const OPERATOR_TAG = "operator";

export const CONTENT_PATHS = {
  files: "/volume",
  dump: "/dump",
  state: "/cluster.skep",
} as const satisfies Record<BackupSnapshot["content"], string>;

const CONTENTS = ["files", "dump", "state"] as const;
/** A record is written at each step of an operation. Older snapshots can be restored all the same. */
const RECORDED_MAX = 100;

/** By volume, newest first. */
export type Snapshots = ReadonlyMap<string, readonly BackupSnapshot[]>;

interface ListedSnapshot {
  readonly id?: unknown;
  readonly time?: unknown;
  readonly hostname?: unknown;
  readonly paths?: unknown;
  readonly summary?: { readonly total_bytes_processed?: unknown } | null;
}

/** @param json the output of `restic snapshots --json` @throws FailedPreconditionError */
export function parseSnapshots(json: string): Snapshots {
  const snapshots = new Map<string, BackupSnapshot[]>();
  for (const listed of parseList(json)) {
    const { hostname, id, paths, summary, time } = listed ?? {};
    const content = CONTENTS.find((one) => JSON.stringify(paths) === `["${CONTENT_PATHS[one]}"]`);
    const atMs = typeof time === "string" ? Date.parse(time) : NaN;
    const isKnown = typeof id === "string" && /^[\da-f]{64}$/.test(id) && Number.isFinite(atMs);
    if (!isKnown || typeof hostname !== "string" || content === undefined) continue;
    const size = summary?.total_bytes_processed;
    const snapshot = { id, atMs, content, bytes: typeof size === "number" ? size : 0 };
    if (snapshots.get(hostname)?.push(snapshot) === undefined) snapshots.set(hostname, [snapshot]);
  }
  for (const list of snapshots.values()) list.sort((a, b) => b.atMs - a.atMs);
  return snapshots;
}

function parseList(json: string): readonly (ListedSnapshot | null)[] {
  try {
    const list: unknown = JSON.parse(json);
    if (Array.isArray(list)) return list as (ListedSnapshot | null)[];
  } catch {
    // The message below says enough.
  }
  throw new FailedPreconditionError("restic has printed no list of snapshots: check its image");
}

function goodSnapshots(record: BackupRecord, all: Snapshots): readonly BackupSnapshot[] {
  const isIncomplete = ({ id }: BackupSnapshot): boolean =>
    record.incomplete.some((start) => id.startsWith(start));
  return (all.get(record.id) ?? []).filter((snapshot) => !isIncomplete(snapshot));
}

/** The repository is the truth: the state may be older than it, or the repository another one. */
export function withSnapshots(record: BackupRecord, all: Snapshots): BackupRecord {
  const snapshots = goodSnapshots(record, all).slice(0, RECORDED_MAX);
  const stored = all.get(record.id) ?? [];
  const incomplete = record.incomplete.filter((one) => stored.some(({ id }) => id.startsWith(one)));
  const { lastGoodMs: _, ...rest } = record;
  return { ...rest, snapshots, incomplete, ...(snapshots[0] && { lastGoodMs: snapshots[0].atMs }) };
}

/** @throws FailedPreconditionError */
export function chooseSnapshot(
  record: BackupRecord,
  all: Snapshots,
  { snapshotId, untilMs }: Pick<BackupRequest, "snapshotId" | "untilMs">,
): BackupSnapshot {
  const good = goodSnapshots(record, all);
  // Times are shown in whole seconds, and one that was shown must select its backup.
  const fitting = good.filter(
    ({ atMs, id }) => id.startsWith(snapshotId ?? "") && atMs - (atMs % 1_000) <= (untilMs ?? atMs),
  );
  const [newest] = fitting;
  if (newest !== undefined && (snapshotId === undefined || fitting.length === 1)) return newest;
  const which = snapshotId === undefined ? "up to that time" : `with the id ${snapshotId}`;
  throw new FailedPreconditionError(
    good.length === 0
      ? `the repository has no backup of ${record.id}`
      : `the repository has ${newest ? "several backups" : "no backup"} of ${record.id} ${which}: see \`skep backup ls ${record.id}\``,
  );
}

export function describeSnapshot({ atMs, id }: BackupSnapshot): string {
  return `backup ${id.slice(0, 8)} of ${new Date(atMs).toISOString().replace(/\.\d+/, "")}`;
}
