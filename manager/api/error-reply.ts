/**
 * Converts errors to HTTP responses in Docker's format, `{"message": …}`, with the status of the
 * error's code.
 */
import type { FastifyReply } from "fastify";

import { ClusterError, type ErrorCode, TooLargeError } from "../../shared/errors/cluster-error.js";
import {
  MalformedRequestError,
  SwarmNotLockedError,
} from "../../shared/errors/malformed-request.js";
import { ERROR_CODE_HEADER, STATUS_OF } from "../../shared/errors/status-codes.js";
import type { ErrorReply } from "../../shared/http-proxy.js";
import type { Logger } from "../../shared/ports/logger.js";
import { RequestTimeoutError } from "./raw-body.js";

const REQUEST_TIMEOUT = 408;

/**
 * @param error anything that a route threw. Errors that are not operating errors are bugs and are
 * logged.
 */
export function toErrorReply(error: unknown, logger: Logger): ErrorReply {
  if (error instanceof RequestTimeoutError) {
    return { status: REQUEST_TIMEOUT, message: error.message };
  }
  if (error instanceof ClusterError) {
    const message = error instanceof TooLargeError ? error.message : formatErrorMessage(error);
    return { code: error.code, status: STATUS_OF[error.code].http, message };
  }
  const frameworkError = frameworkErrorOf(error);
  if (frameworkError !== undefined) return frameworkError;
  logger.error({ error }, "request failed");
  return { status: 500, message: error instanceof Error ? error.message : String(error) };
}

/** Fastify's own errors (such as a malformed path) carry a status. */
function frameworkErrorOf(error: unknown): ErrorReply | undefined {
  if (!(error instanceof Error) || !("statusCode" in error)) return undefined;
  const status = error.statusCode;
  if (typeof status !== "number" || status < 400 || status >= 500) return undefined;
  return { status, message: error.message };
}

export async function sendError(reply: FastifyReply, answer: ErrorReply): Promise<void> {
  if (answer.status === REQUEST_TIMEOUT) reply.header("connection", "close");
  if (answer.code !== undefined) reply.header(ERROR_CODE_HEADER, answer.code);
  await reply.code(answer.status).send({ message: answer.message });
}

const RPC_CODE: Partial<Record<ErrorCode, string>> = {
  "invalid-argument": "InvalidArgument",
  "name-conflict": "AlreadyExists",
  "already-exists": "AlreadyExists",
  "stale-version": "Unknown",
  "failed-precondition": "FailedPrecondition",
  "too-large": "ResourceExhausted",
  "no-leader": "Unknown",
  unimplemented: "Unimplemented",
};

/**
 * Formats error messages as Docker's daemon does. It calls its managers over gRPC and prefixes
 * their errors with `rpc error: code = … desc = `; clients search these messages (`update out of
 * sequence`, `already exists`). Errors of the daemon itself have no prefix.
 */
function formatErrorMessage(error: ClusterError): string {
  const code = RPC_CODE[error.code];
  if (code === undefined || isDaemonError(error)) return error.message;
  return `rpc error: code = ${code} desc = ${error.message}`;
}

function isDaemonError(error: ClusterError): boolean {
  return error instanceof MalformedRequestError || error instanceof SwarmNotLockedError;
}
