/**
 * Operational errors, caused by users, networks or disks. Each has a code, which determines its
 * gRPC and HTTP status (`status-codes.ts`), and a message that names the object and the numbers
 * involved. Programming errors are not `ClusterError`s: see `assert.ts`.
 */
export const ERROR_CODES = [
  "invalid-argument",
  "not-found",
  "unknown-route",
  "ambiguous",
  "name-conflict",
  "already-exists",
  "stale-version",
  "failed-precondition",
  "too-large",
  "unauthenticated",
  "permission-denied",
  "no-leader",
  "not-a-manager",
  "locked",
  "member-removed",
  "proposal-dropped",
  "outcome-unknown",
  "try-again",
  "watch-expired",
  "unavailable",
  "unimplemented",
  "damaged-log",
  "storage-failed",
  "engine-failed",
  "image-unavailable",
] as const;
export type ErrorCode = (typeof ERROR_CODES)[number];

export interface ErrorOptionsWithCause {
  readonly cause?: unknown;
}

export abstract class ClusterError extends Error {
  abstract readonly code: ErrorCode;

  constructor(message: string, options: ErrorOptionsWithCause = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = new.target.name;
  }
}

/** The request is malformed: wrong shape, out of range, or an unknown value. */
export class InvalidArgumentError extends ClusterError {
  readonly code = "invalid-argument";
}

/** Kinds of object that users refer to by name or id. */
export type ObjectKind =
  | "service"
  | "task"
  | "node"
  | "swarm"
  | "network"
  | "secret"
  | "config"
  | "revision"
  | "volume"
  | "path"
  | "operation"
  | "image"
  | "open problem"
  | "webhook"
  | "record"
  | "monitor"
  | "registry credential"
  | "client certificate";

export class NotFoundError extends ClusterError {
  readonly code = "not-found";
  readonly kind: ObjectKind;
  readonly reference: string;

  /** @param advice whole sentences, which follow Docker's wording */
  constructor(kind: ObjectKind, reference: string, advice?: string) {
    super(`${kind} ${reference} not found${advice === undefined ? "" : `. ${advice}`}`);
    this.kind = kind;
    this.reference = reference;
  }
}

/** The API has no such route. The message is Docker's. */
export class UnknownRouteError extends ClusterError {
  readonly code = "unknown-route";

  constructor() {
    super("page not found");
  }
}

/** A prefix or name matches more than one object. */
export class AmbiguousError extends ClusterError {
  readonly code = "ambiguous";

  constructor(kind: ObjectKind, reference: string, matches: number) {
    super(`${kind} ${reference} is ambiguous (${matches} matches found)`);
  }
}

/** The name is already in use. */
export class NameConflictError extends ClusterError {
  readonly code = "name-conflict";

  constructor(kind: ObjectKind, name: string) {
    // Docker's words, for which scripts search.
    const object = kind === "network" ? "network with name" : kind;
    super(`name conflicts with an existing object: ${object} ${name} already exists`);
  }
}

/**
 * The id is already in use: a proposer generated it twice, or a command was repeated without its
 * request id.
 */
export class AlreadyExistsError extends ClusterError {
  readonly code = "already-exists";

  constructor(what: string, id: string) {
    super(`${what} ${id} already exists`);
  }
}

/** The object has changed since it was read: read it again, then retry. */
export class StaleVersionError extends ClusterError {
  readonly code = "stale-version";

  constructor(kind: ObjectKind, id: string, versions: { sent: number; current: number }) {
    super(
      `update out of sequence: ${kind} ${id} is at version ${versions.current}, the update was made from ${versions.sent}`,
    );
  }
}

/** The request is valid, but the current state of the object does not allow it. */
export class FailedPreconditionError extends ClusterError {
  readonly code = "failed-precondition";
}

export class TooLargeError extends ClusterError {
  readonly code = "too-large";

  constructor(what: string, sizes: { bytes: number; limitBytes: number }) {
    super(`${what} has ${sizes.bytes} bytes, the limit is ${sizes.limitBytes}`);
  }
}

export class UnauthenticatedError extends ClusterError {
  readonly code = "unauthenticated";
}

export class PermissionDeniedError extends ClusterError {
  readonly code = "permission-denied";
}

/** There is no leader at the moment; the caller may retry. */
export class NoLeaderError extends ClusterError {
  readonly code = "no-leader";
}

/** This host is not a manager, or not in a swarm: the request must go to a manager. */
export class NotAManagerError extends ClusterError {
  readonly code: ErrorCode = "not-a-manager";
}

/** This host acts as a manager again once a user has unlocked it. */
export class SwarmLockedError extends NotAManagerError {
  override readonly code = "locked";
}

/** The caller has been removed from the Raft group, but does not have that log entry yet. */
export class MemberRemovedError extends ClusterError {
  readonly code = "member-removed";
}

/** The proposal was dropped before it was committed; it had no effect. */
export class ProposalDroppedError extends ClusterError {
  readonly code = "proposal-dropped";
}

/**
 * Leadership or the quorum was lost while the change was in flight: it may or may not be committed.
 * Retrying with the same request id is safe and returns the outcome.
 */
export class OutcomeUnknownError extends ClusterError {
  readonly code = "outcome-unknown";

  constructor(why: string) {
    super(
      `it is unknown whether the change was committed: ${why}; check the current state, then retry`,
    );
  }
}

/** A bounded queue is full; the caller may retry. */
export class TryAgainError extends ClusterError {
  readonly code = "try-again";
}

/** The requested events are no longer kept: read everything, then watch from there. */
export class WatchExpiredError extends ClusterError {
  readonly code = "watch-expired";

  constructor(sequences: { readonly after: number; readonly oldest: number }) {
    super(
      `the events after sequence number ${sequences.after} are no longer available; the oldest available ones follow ${sequences.oldest}`,
    );
  }
}

/** The remote side is unreachable. */
export class UnavailableError extends ClusterError {
  readonly code = "unavailable";
}

export class UnimplementedError extends ClusterError {
  readonly code = "unimplemented";
}
