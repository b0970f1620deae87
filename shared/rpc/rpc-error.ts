/**
 * Errors across gRPC. A `ClusterError` is sent as the gRPC status for its code, with the code
 * itself in the metadata, and becomes an error with the same code and message on the other side.
 */
import { Metadata, type ServiceError, status } from "@grpc/grpc-js";

import { ClusterError, ERROR_CODES, type ErrorCode } from "../errors/cluster-error.js";
import { STATUS_OF } from "../errors/status-codes.js";
import { describeConnectionError } from "./describe-connection-error.js";

/** An error returned by a remote host, or a failure to reach it. */
export class RemoteError extends ClusterError {
  readonly code: ErrorCode;
  /** `host:port` of the remote host. */
  readonly address: string;
  /** Whether the handler of a call has returned it, in contrast to a failure of the connection. */
  readonly isAnswer: boolean;

  constructor(
    code: ErrorCode,
    message: string,
    from: { address: string; cause?: unknown; isAnswer?: boolean },
  ) {
    super(message, { cause: from.cause });
    this.code = code;
    this.address = from.address;
    this.isAnswer = from.isAnswer ?? false;
  }
}

/** The remote host has completed the handshake, but has not answered a call in time. */
export class SlowAnswerError extends RemoteError {}

export interface GrpcStatus {
  readonly code: status;
  readonly details: string;
  readonly metadata: Metadata;
}

const CODE_KEY = "skep-error-code";
/** HTTP/2 trailers have a small size limit. */
const MESSAGE_LIMIT_CHARACTERS = 2_000;

/** Converts an error of a handler. Internal errors are not disclosed to the caller. */
export function toGrpcStatus(error: unknown): GrpcStatus {
  const metadata = new Metadata();
  if (!(error instanceof ClusterError)) {
    return { code: status.INTERNAL, details: "internal error: see the manager's log", metadata };
  }
  metadata.set(CODE_KEY, error.code);
  const details = statusText(error.message);
  return { code: status[STATUS_OF[error.code].grpc], details, metadata };
}

/**
 * Text that can be a status message. gRPC throws, outside of any call, when it encodes a lone
 * surrogate; messages may quote such text from a request, and cutting one can split a pair.
 */
function statusText(text: string): string {
  const cut = text.slice(0, MESSAGE_LIMIT_CHARACTERS).replace(/[\uD800-\uDBFF]$/, "");
  return Buffer.from(cut).toString(); // lone surrogates become U+FFFD
}

/** An error without our code comes from gRPC itself, usually because of a broken connection. */
export function fromServiceError(error: ServiceError, address: string): RemoteError {
  const named = error.metadata.get(CODE_KEY)[0];
  const code = ERROR_CODES.find((known) => known === named);
  if (code !== undefined)
    return new RemoteError(code, error.details, { address, cause: error, isAnswer: true });
  const message = `${address}: ${describeConnectionError(error.details)}`;
  return new RemoteError(codeOfStatus(error.code), message, { address, cause: error });
}

function codeOfStatus(code: status): ErrorCode {
  switch (code) {
    case status.INVALID_ARGUMENT:
      return "invalid-argument";
    case status.NOT_FOUND:
      return "not-found";
    case status.UNAUTHENTICATED:
      return "unauthenticated";
    case status.PERMISSION_DENIED:
      return "permission-denied";
    case status.FAILED_PRECONDITION:
      return "failed-precondition";
    case status.RESOURCE_EXHAUSTED:
      return "too-large"; // gRPC itself only limits the message size
    case status.UNIMPLEMENTED:
      return "unimplemented";
    case status.OK:
    case status.CANCELLED:
    case status.UNKNOWN:
    case status.DEADLINE_EXCEEDED:
    case status.ALREADY_EXISTS:
    case status.ABORTED:
    case status.OUT_OF_RANGE:
    case status.INTERNAL:
    case status.UNAVAILABLE:
    case status.DATA_LOSS:
      return "unavailable";
    default:
      return "unavailable";
  }
}
