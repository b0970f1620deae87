/** An overwrite of replicated or shared data that has failed, and is known to have left that data as it was. */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";

/** The exit status with which a load says so. Common programs do not use it. */
export const UNCHANGED_STATUS = 86;

export class UnchangedError extends FailedPreconditionError {
  constructor(cause: Error) {
    super(cause.message, { cause });
  }
}
