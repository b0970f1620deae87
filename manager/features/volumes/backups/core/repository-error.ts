/** The repository could not be opened or written, which concerns the backups of all volumes. */
import { ClusterError, type ErrorCode } from "../../../../../shared/errors/cluster-error.js";

export class RepositoryError extends ClusterError {
  readonly code: ErrorCode;

  constructor(cause: ClusterError, message = cause.message) {
    super(message, { cause });
    this.code = cause.code;
  }
}
