/** Prevents the removal of a manager that would cost the quorum. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { majorityOf } from "../../../../shared/model/quorum.js";
import type { MemberId } from "../../../raft/core/member-id.js";

/**
 * @param up the reachable members of `voters`, this one included.
 * @throws FailedPreconditionError with Docker's message.
 */
export function checkRemovalKeepsQuorum(
  member: MemberId,
  voters: readonly MemberId[],
  up: readonly MemberId[],
): void {
  const rest = voters.filter((id) => id !== member);
  if (rest.length === voters.length) return; // not a voter
  if (rest.length === 0) {
    throw new FailedPreconditionError("attempting to demote the last manager of the swarm");
  }
  const reachable = rest.filter((id) => up.includes(id)).length;
  if (reachable >= majorityOf(rest.length)) return;
  throw new FailedPreconditionError(
    "can't remove member from the raft: this would result in a loss of quorum " +
      `(${reachable} of the ${rest.length} managers that remain are up, ${majorityOf(rest.length)} are needed)`,
  );
}
