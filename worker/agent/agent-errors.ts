/** Why an agent ends or refuses a session with a manager. */
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Fence } from "../../shared/model/fence.js";

/**
 * The manager's fence is lower than one this node has already seen: it was deposed, lags behind, or
 * was restored without a new epoch.
 */
export class OutdatedManagerError extends ClusterError {
  readonly code = "failed-precondition";

  constructor(fences: { readonly seen: Fence; readonly sent: Fence }) {
    super(
      `the manager's fence is outdated: it sent ${text(fences.sent)}, this node has seen ${text(fences.seen)}`,
    );
  }
}

/** A manager with a current fence reports that this node was removed from the cluster. */
export class NodeRemovedError extends ClusterError {
  readonly code = "failed-precondition";

  constructor() {
    super("this node was removed from the swarm");
  }
}

/** The manager's host accepted the connection, but no message arrived in time. */
export class FirstResponseTimeoutError extends ClusterError {
  readonly code = "unavailable";
}

/** A manager that had responded stopped sending messages. */
export class ManagerTimeoutError extends ClusterError {
  readonly code = "unavailable";
}

/** No host responds at the address, not even to refuse the connection. */
export class UnreachableError extends ClusterError {
  readonly code = "unavailable";
}

/**
 * A manager stopped responding and its host accepts no new connections: the network between them is
 * partitioned. Waiting for the old connection would cost seconds after the partition heals, because
 * TCP doubles its retransmission interval.
 */
export class PartitionedManagerError extends ClusterError {
  readonly code = "unavailable";
}

function text({ epoch, term, sequence }: Fence): string {
  return `epoch ${epoch} term ${term} sequence ${sequence}`;
}
