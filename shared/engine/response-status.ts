/** The status of the engine's error responses. */
import { EngineResponseError } from "./engine-client.js";

export function isMissing(cause: unknown): cause is EngineResponseError {
  return cause instanceof EngineResponseError && cause.httpStatus === 404;
}

export function isConflict(cause: unknown): cause is EngineResponseError {
  return cause instanceof EngineResponseError && cause.httpStatus === 409;
}

export function undefinedIfMissing(cause: unknown): undefined {
  if (isMissing(cause)) return undefined;
  throw cause;
}

/** Ignores an error that the engine repeats when the client's own request is passed on. */
export function undefinedIfRefused(cause: unknown): undefined {
  if (cause instanceof EngineResponseError) return undefined;
  throw cause;
}
