/** Work was refused or stopped, because it would have filled a disk. It says nothing about a backup. */
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";

export class NoRoomError extends FailedPreconditionError {}

/** @param shortage as the node describes it */
export function stoppedForRoom(what: string, shortage: string): NoRoomError {
  return new NoRoomError(`${what} was stopped for lack of room: ${shortage}`);
}
