/** An overwrite of replicated or shared data that has failed, and is known to have left that data as it was. */
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";

/** With this exit status, a load says that it has changed nothing. Common programs do not use it. */
export const UNCHANGED_STATUS = 86;

export class UnchangedError extends FailedPreconditionError {
  constructor(cause: Error) {
    super(cause.message, { cause });
  }
}
