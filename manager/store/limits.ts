/**
 * Size limits of commands. Larger ones are rejected; large operations are split into several
 * commands (`batches.ts`).
 */
import { KIB, MIB } from "../../shared/core/bytes.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";

/**
 * Size of one log entry. etcd and SwarmKit use 1.5 MiB too: the largest object that Docker accepts
 * (a config of 1,000 KiB) fits, and replication still takes only milliseconds.
 */
export const COMMAND_BYTES_MAX = 1.5 * MIB;

/**
 * Size of one spec as JSON. Three of them (new frame, previous frame, new template) fit into one
 * command; the largest specs seen in practice have some 20 KiB.
 */
export const SPEC_BYTES_MAX = 384 * KIB;

/** Applying a thousand changes blocks the event loop for some 2 ms, less than one fdatasync. */
export const CHANGES_PER_COMMAND_MAX = 1_000;

/** Commands proposed but not committed: twice the number that saturates the log on two cores. */
export const IN_FLIGHT_COMMANDS_MAX = 1_024;

/**
 * Bytes proposed but not committed: they are held in memory by the store, by the log and per
 * follower.
 */
export const IN_FLIGHT_BYTES_MAX = 32 * MIB;

/** A command has more than `CHANGES_PER_COMMAND_MAX` changes. */
export class TooManyChangesError extends ClusterError {
  readonly code = "too-large";

  constructor() {
    super(`a command carries at most ${CHANGES_PER_COMMAND_MAX} changes`);
  }
}
