/** Names the disk and the remedy where the system only says ENOSPC. */
import { isDiskFull } from "../../manager/raft/disk.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";

/** @returns any other error as it is */
export function explainFullDisk(error: unknown, dataDir: string): unknown {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (!isDiskFull(cause)) continue;
    return new UnavailableError(
      `the disk of ${dataDir} is full: free some space, but delete nothing in that directory`,
      { cause: error },
    );
  }
  return error;
}
