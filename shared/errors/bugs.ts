/**
 * Recognizes bugs in what is logged. A `catch` that goes on therefore only has to log the error
 * itself, in any field and at any level; `assert.ts` has the policy.
 */
import type { LogFields, Logger } from "../ports/logger.js";
import { ClusterError } from "./cluster-error.js";

/** System errors, aborts and `JSON.parse` have other names: they are caused from outside. */
const BUG_NAMES = ["AssertionError", "RangeError", "ReferenceError", "TypeError"];

/** A `ClusterError` is no bug, whatever its cause: the code that made it expected that cause. */
export function isBug(error: unknown): error is Error {
  if (!(error instanceof Error) || error instanceof ClusterError) return false;
  return BUG_NAMES.includes(error.name) || isBug(error.cause);
}

/** Writes every line that has a bug in a field as an error, with `bug: true` and the stack. */
export function reportingBugs(logger: Logger, onBug: (bug: Error) => void): Logger {
  const at = (level: Exclude<keyof Logger, "child">) => (fields: LogFields, message: string) => {
    const error = Object.values(fields).find(isBug);
    if (error === undefined) {
      logger[level](fields, message);
    } else {
      logger.error({ ...fields, bug: true, error }, message);
      onBug(error);
    }
  };
  return {
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    child: (fields) => reportingBugs(logger.child(fields), onBug),
  };
}
