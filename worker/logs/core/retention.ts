/** Which logs of ended tasks a host keeps, and which it gives up first. */
import { GIB, KIB, MIB } from "../../../shared/core/bytes.js";
import { DAY_MS, HOUR_MS } from "../../../shared/core/time.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { EarlierTask } from "../../../shared/model/task-log.js";

export interface EndedTask extends EarlierTask {
  readonly taskId: TaskId;
  readonly revision: number;
  /** The time of the task's end, on the wall clock. */
  readonly endedAtMs: number;
  readonly hasFailed: boolean;
}

export interface KeptLog extends EndedTask {
  readonly isFirstFailure: boolean;
  readonly fileBytes: number;
  /** The time of its first line. It is absent until the lines are copied from the engine. */
  readonly firstTime?: string;
}

export interface ArchiveLimits {
  readonly bytes: number;
  readonly files: number;
}

/** The limit of files bounds the inodes, and the index in memory. */
export const DEFAULT_ARCHIVE_LIMITS: ArchiveLimits = { bytes: GIB, files: 5_000 };

const RETENTION_MS = 7 * DAY_MS;
/** A failure after this time without one begins a new crash loop. */
const CRASH_LOOP_GAP_MS = HOUR_MS;
/** The size of one log is limited, because the log is in memory while it is copied. */
const LOG_BYTES_MAX = 16 * MIB;
/** The archive holds at least this many of the largest logs. */
const LARGEST_LOGS = 8;
const DISK_BLOCK_BYTES = 4 * KIB;

export function isExpired({ endedAtMs }: EndedTask, wallMs: number): boolean {
  return wallMs - endedAtMs >= RETENTION_MS;
}

/** The limit for the compressed lines of one task. */
export function bytesPerLog({ bytes }: ArchiveLimits): number {
  return Math.min(LOG_BYTES_MAX, bytes / LARGEST_LOGS);
}

export function isFirstFailure(task: EndedTask, others: readonly EndedTask[]): boolean {
  const isInSameLoop = (other: EndedTask): boolean =>
    other.hasFailed &&
    other.serviceId === task.serviceId &&
    other.revision === task.revision &&
    other.endedAtMs <= task.endedAtMs &&
    task.endedAtMs - other.endedAtMs < CRASH_LOOP_GAP_MS;
  return task.hasFailed && !others.some(isInSameLoop);
}

/** @returns undefined if the logs are within the limits */
export function exceededLimit(
  logs: readonly KeptLog[],
  limits: ArchiveLimits,
): keyof ArchiveLimits | undefined {
  if (logs.length > limits.files) return "files";
  return logs.reduce((sum, log) => sum + diskBytes(log), 0) > limits.bytes ? "bytes" : undefined;
}

/**
 * The service that uses most of the scarce resource gives up a log, so no service can take
 * another's share. Among equal services, it is the service with the oldest log.
 */
export function nextToRemove(
  logs: readonly KeptLog[],
  scarce: keyof ArchiveLimits,
): KeptLog | undefined {
  const services = new Map<string, { usage: number; readonly logs: KeptLog[] }>();
  for (const log of logs.toSorted((a, b) => a.endedAtMs - b.endedAtMs)) {
    const service = services.get(log.serviceName) ?? { usage: 0, logs: [] };
    service.usage += scarce === "files" ? 1 : diskBytes(log);
    service.logs.push(log);
    services.set(log.serviceName, service);
  }
  const [largest] = [...services.values()].sort((a, b) => b.usage - a.usage);
  return largest && leastUseful(largest.logs);
}

function leastUseful(oldestFirst: readonly KeptLog[]): KeptLog | undefined {
  // The middle of a crash loop repeats what its first and last crashes say.
  const repeated = oldestFirst.slice(0, -1).find((log) => log.hasFailed && !log.isFirstFailure);
  if (repeated !== undefined) return repeated;
  // The first failure of a crash loop shows its cause, so it is kept longest.
  return oldestFirst.find((log) => !log.isFirstFailure) ?? oldestFirst[0];
}

function diskBytes({ fileBytes }: KeptLog): number {
  return Math.max(1, Math.ceil(fileBytes / DISK_BLOCK_BYTES)) * DISK_BLOCK_BYTES;
}
