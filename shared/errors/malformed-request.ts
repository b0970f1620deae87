/**
 * Errors that Docker's daemon reports itself (malformed JSON, query parameters and API versions).
 * They lack the gRPC prefix of errors from its managers.
 */
import { ClusterError } from "./cluster-error.js";

export class MalformedRequestError extends ClusterError {
  readonly code = "invalid-argument";
}

/** Unlocking a swarm that is not locked; Docker's status for it is 409. */
export class SwarmNotLockedError extends ClusterError {
  readonly code = "already-exists";
}
