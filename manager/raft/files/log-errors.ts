/** Storage errors of the log, with messages that state the remedy. */
import {
  ClusterError,
  type ErrorOptionsWithCause,
  UnimplementedError,
} from "../../../shared/errors/cluster-error.js";
import type { HeaderProblem } from "./core/file-header.js";

export interface LogDamage {
  readonly file: string;
  readonly offset: number;
  readonly expected: string;
}

/**
 * Synced data is missing or altered: acknowledged writes may be lost, so the manager does not
 * start.
 */
export class DamagedLogError extends ClusterError {
  readonly code = "damaged-log";
  readonly damage: LogDamage;

  constructor(damage: LogDamage, options?: ErrorOptionsWithCause) {
    super(
      `${damage.file} is damaged at byte ${damage.offset}: expected ${damage.expected}. ` +
        "The data written there is lost or altered, so this manager does not start. " +
        "Restore the directory from a backup, or, if other managers hold the state, " +
        "move the directory away and join this host again.",
      options,
    );
    this.damage = damage;
  }
}

/** The data is intact, but this host lacks the key that it was encrypted with. */
export class MissingKeyError extends ClusterError {
  readonly code = "failed-precondition";

  constructor(file: string, { id, keyFile }: { readonly id: string; readonly keyFile: string }) {
    const folder = keyFile.slice(0, keyFile.lastIndexOf("/"));
    super(
      `${file} is encrypted with key ${id}, which is not in ${keyFile}. ` +
        "This manager does not start; its data is unchanged. Restore the key file from a copy, " +
        `or, if other managers hold the state, move ${folder} away: they send it again.`,
    );
  }
}

/** The error for a header that cannot be read. */
export function headerError(file: string, found: HeaderProblem): ClusterError {
  if (found.problem === "later-format") return laterFormatError(file, found);
  return new DamagedLogError({ file, offset: 0, expected: found.expected });
}

/** Such a file is not damaged: the release that wrote it reads it. */
export function laterFormatError(
  what: string,
  { format, newest }: { readonly format: number; readonly newest: number },
): UnimplementedError {
  return new UnimplementedError(
    `${what} was written by a later release (format ${format}); this release reads up to ${newest}`,
  );
}

/**
 * A write or a sync of the log failed. The content of the disk is unknown from then on (a second
 * sync may succeed without writing what the first one lost), so the process must exit and recover
 * from the disk.
 */
export class StorageFailedError extends ClusterError {
  readonly code = "storage-failed";

  constructor(what: string, cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(`cannot ${what}: ${reason}. The manager stops; check the disk, then start it again.`, {
      cause,
    });
  }
}

/** The disk is full. No part of the write remains, and a later one may succeed. */
export class StorageFullError extends ClusterError {
  readonly code = "try-again";
  readonly neededBytes: number;

  constructor(folder: string, bytes: { needed: number; free: number }, cause: unknown) {
    super(
      `no space left for the log in ${folder}: ${bytes.needed} bytes needed, ${bytes.free} free. ` +
        "Free some space, then try again.",
      { cause },
    );
    this.neededBytes = bytes.needed;
  }
}
