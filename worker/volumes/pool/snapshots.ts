/** The snapshots in the pool of a host. The simulation has its own in memory. */
import type { Duplex } from "node:stream";

import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { SnapshotName } from "../../../shared/model/standby/moment.js";

export interface WantedSnapshot {
  readonly key: string;
  readonly copyId: string;
  /** The id that a new snapshot gets. */
  readonly newId: string;
  /** An earlier snapshot of this copy. It may be used again if the copy has not changed since, and is if no wanted copy has. */
  readonly previousId?: string;
}

/** Is called before each freeze of tasks. @returns what is called after that freeze, also if it has failed */
export type FreezeListener = () => () => void;

/** `send` or `receive` has failed for the parent of a difference, so only a transfer of all content can succeed. */
export class UnusableParentError extends FailedPreconditionError {}

/** Each method throws a `ClusterError` that names the cause, such as a full pool. */
export interface Snapshots {
  /** The whole and durable snapshots, the oldest first. */
  list(signal: AbortSignal): Promise<readonly SnapshotName[]>;
  /** Takes one moment of the copies. It freezes their tasks only if a copy has changed. @returns a snapshot for each, in their order */
  take(
    wanted: readonly WantedSnapshot[],
    signal: AbortSignal,
    onFreeze?: FreezeListener,
  ): Promise<readonly SnapshotName[]>;
  /** Writes the difference from the parent, or all content without one, and ends the stream. */
  send(
    snapshot: SnapshotName,
    parentId: string | undefined,
    to: Duplex,
    signal: AbortSignal,
  ): Promise<void>;
  /** Resolves when the snapshot is durable. After a failure or a power cut, `list` does not have it. */
  receive(snapshot: SnapshotName, from: Duplex, signal: AbortSignal): Promise<void>;
  /** A snapshot that does not exist counts as removed. */
  remove(snapshots: readonly SnapshotName[], signal: AbortSignal): Promise<void>;
}
