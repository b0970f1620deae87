/**
 * Errors of the command line. Messages are written for the user and include a hint. Exit codes are
 * Docker's: 125 for an invalid flag, else 1.
 */
import {
  ClusterError,
  ERROR_CODES,
  type ErrorCode,
  InvalidArgumentError,
  UnavailableError,
} from "../shared/errors/cluster-error.js";
import { earlierErrorCode } from "../shared/model/earlier-releases.js";

export const EXIT_FAILED = 1;
/**
 * Docker's exit code for an invalid flag, and for failures of the client rather than the container.
 */
const EXIT_NOT_RUN = 125;

/** An invalid value of a flag or argument; the parser adds the name of the flag. */
export class BadValueError extends InvalidArgumentError {}

/** An unknown flag, or an invalid value for a flag. */
export class FlagError extends InvalidArgumentError {
  constructor(message: string, commandPath: string) {
    super(`${message} (see '${commandPath} --help')`);
  }
}

/** Wrong arguments, or an unknown command. */
export class UsageError extends InvalidArgumentError {}

/** No connection to the daemon. */
export class DaemonUnreachableError extends UnavailableError {
  constructor(address: string, options: { readonly cause: unknown }) {
    super(
      `Cannot connect to skepd at ${address}. Is skepd running? (start it with "skepd", or set another address with --host)`,
      options,
    );
  }
}

/** The connection with TLS failed: the reason may be a certificate, or the name of the manager. */
export class TlsError extends UnavailableError {
  constructor(address: string, cause: Error) {
    super(`Cannot connect to skepd at ${address} with TLS: ${cause.message}`, { cause });
  }
}

/** `ssh` could not connect, or the other host has no `skep`. */
export class SshError extends UnavailableError {
  /**
   * True if `skep system dial-stdio` ran and failed. `ssh` itself fails with 255, and a shell with
   * 126 or 127.
   */
  readonly isDaemonUnreachable: boolean;
  /** What `ssh` has printed, if anything. */
  readonly reason: string;

  constructor(message: string, exitStatus: number | null) {
    super(`ssh: ${message === "" ? "the connection was closed" : message}`);
    this.reason = message;
    this.isDaemonUnreachable = exitStatus === EXIT_FAILED;
  }
}

/** The daemon returned an error response. */
export class DaemonResponseError extends ClusterError {
  readonly code: ErrorCode;
  readonly httpStatus: number;
  /**
   * The code that the daemon has sent, if any. It is more exact than `code`, which follows from the
   * HTTP status.
   */
  readonly daemonCode: ErrorCode | undefined;
  readonly daemonMessage: string;

  constructor(httpStatus: number, message: string, codeHeader?: unknown) {
    const advice = forSkep(message);
    super(`Error response from daemon: ${advice}`);
    this.httpStatus = httpStatus;
    this.code = codeOf(httpStatus);
    this.daemonCode = daemonCodeOf(codeHeader, message);
    this.daemonMessage = advice;
  }
}

/** The daemon words its errors for Docker's clients, which may reach Docker's own Swarm. */
export function forSkep(message: string): string {
  return message
    .replaceAll(/rpc error: code = \w+ desc = /g, "")
    .replaceAll('"docker swarm ', '"skep swarm ');
}

export function daemonCodeOf(header: unknown, message: string): ErrorCode | undefined {
  return header === undefined
    ? earlierErrorCode(message)
    : ERROR_CODES.find((code) => code === header);
}

/** Some of several requested operations failed. */
export class PartialFailureError extends ClusterError {
  readonly code = "failed-precondition";

  constructor(failures: readonly string[]) {
    super(failures.join("\n"));
  }
}

/**
 * Ends `skep` with the exit status of another command, such as a command in a container. That
 * command has already printed the reason.
 */
export class CommandStatusError extends ClusterError {
  readonly code = "failed-precondition";
  readonly status: number;

  constructor(status: number) {
    super("");
    this.status = status;
  }
}

/** A failure of `skep` itself, in a command that otherwise exits with a container's status. */
export class CommandLostError extends ClusterError {
  readonly code = "unavailable";
}

/** The reader of a pipe has exited, as `head` does. */
export class OutputClosedError extends ClusterError {
  readonly code = "failed-precondition";

  constructor() {
    super("the output was closed before its end");
  }
}

export function exitStatusOf(error: unknown): number {
  if (error instanceof CommandStatusError) return error.status;
  const isOwnFailure = error instanceof FlagError || error instanceof CommandLostError;
  return isOwnFailure ? EXIT_NOT_RUN : EXIT_FAILED;
}

function codeOf(httpStatus: number): ErrorCode {
  switch (httpStatus) {
    case 400:
      return "invalid-argument";
    case 401:
      return "unauthenticated";
    case 403:
      return "permission-denied";
    case 404:
      return "not-found";
    case 409:
      return "stale-version";
    case 413:
      return "too-large";
    case 501:
      return "unimplemented";
    case 503:
      return "unavailable";
    default:
      return "engine-failed";
  }
}
