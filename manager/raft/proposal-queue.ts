/**
 * Proposals from the call to their outcome: queued until the next turn, bounded in number and
 * bytes, then tracked by the index of their entry (`pending-proposals.ts`).
 */
import { assert } from "../../shared/errors/assert.js";
import {
  NoLeaderError,
  OutcomeUnknownError,
  TooLargeError,
  TryAgainError,
} from "../../shared/errors/cluster-error.js";
import type { Proposal, ProposalOutcome, Refusal } from "./core/leader.js";
import type { Entry, EntryId } from "./core/message.js";
import { type PendingProposal, PendingProposals } from "./pending-proposals.js";
import type { ProposalReceipt } from "./replicated-log.js";

interface WaitingProposal extends PendingProposal {
  readonly proposal: Proposal;
}

/**
 * The queue holds a few tenths of a second of proposals at usual disk speeds. This also bounds
 * memory.
 */
const MAX_WAITING_PROPOSALS = 8_192;
export const MAX_WAITING_BYTES = 64 * 1024 * 1024;
/** The store's own limits are far lower; this one ensures that a batch fits into a segment. */
const MAX_PROPOSAL_BYTES = 8 * 1024 * 1024;
/** Maximum number of proposals per turn, which keeps calls of `apply` short. */
const MAX_TURN_PROPOSALS = 1_024;

export class ProposalQueue {
  readonly #pending = new PendingProposals();
  #waiting: WaitingProposal[] = [];
  #waitingBytes = 0;

  get hasQueued(): boolean {
    return this.#waiting.length > 0;
  }

  /** @throws TooLargeError, TryAgainError, or the error that the proposal ends with. */
  add(proposal: Proposal): Promise<ProposalReceipt> {
    const bytes = bytesOf(proposal);
    const refusal = this.#refusal(bytes);
    if (refusal !== undefined) return Promise.reject(refusal);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ proposal, resolve, reject });
      this.#waitingBytes += bytes;
    });
  }

  /** Proposes the queued proposals. */
  flush(propose: (proposals: readonly Proposal[]) => ProposalOutcome): void {
    const batch = this.#waiting.splice(0, MAX_TURN_PROPOSALS);
    for (const { proposal } of batch) this.#waitingBytes -= bytesOf(proposal);
    assert(this.#waitingBytes >= 0, "waiting bytes are counted once");
    // Membership changes are proposed one by one, because a rejected one would reject the whole
    // batch.
    const changes = batch.filter(({ proposal }) => proposal.kind === "membership");
    const data = batch.filter(({ proposal }) => proposal.kind === "data");
    for (const group of [data, ...changes.map((change) => [change])]) {
      if (group.length > 0) this.#follow(group, propose(group.map(({ proposal }) => proposal)));
    }
  }

  applied(entries: readonly Entry[]): void {
    if (this.#pending.size > 0) for (const entry of entries) this.#pending.applied(entry);
  }

  /**
   * A membership change is applied: its proposal resolves once the barrier entry is applied too.
   * `barrier` is undefined if this manager no longer leads.
   */
  membershipChanged({ index, term }: EntryId, barrier: EntryId | undefined): void {
    if (barrier !== undefined) this.#pending.postpone({ index, term }, barrier);
    else this.#pending.giveUpAt(index, new OutcomeUnknownError("this manager lost leadership"));
  }

  skippedTo(snapshot: EntryId): void {
    this.#pending.skippedTo(snapshot);
  }

  /** Rejects the proposals that are still queued, which have had no effect. */
  dropWaiting(error: Error): void {
    const waiting = this.#waiting.splice(0);
    this.#waitingBytes = 0;
    for (const { reject } of waiting) reject(error);
  }

  /** Rejects the proposals that were proposed and whose outcome is unknown. */
  giveUp(why: Error): void {
    this.#pending.giveUp(why);
  }

  #refusal(bytes: number): Error | undefined {
    if (bytes > MAX_PROPOSAL_BYTES) {
      return new TooLargeError("the proposal", { bytes, limitBytes: MAX_PROPOSAL_BYTES });
    }
    const waiting = this.#waiting.length;
    const room = this.#waitingBytes + bytes <= MAX_WAITING_BYTES;
    if (waiting < MAX_WAITING_PROPOSALS && room) return undefined;
    return new TryAgainError(
      `${waiting} proposals (${this.#waitingBytes} bytes) are pending; try again`,
    );
  }

  #follow(batch: readonly PendingProposal[], outcome: ProposalOutcome): void {
    if (outcome.kind === "refused") {
      for (const { reject } of batch) reject(errorOf(outcome.why));
      return;
    }
    const { term, index } = outcome;
    for (const [i, waiting] of batch.entries()) {
      this.#pending.add({ term, index: index + i }, waiting);
    }
  }
}

export function notLeaderError(): NoLeaderError {
  return new NoLeaderError("this manager is not the leader");
}

function bytesOf(proposal: Proposal): number {
  return proposal.kind === "data" ? proposal.data.length : 0;
}

function errorOf(why: Refusal): Error {
  switch (why) {
    case "no-leader":
      return notLeaderError();
    case "transferring":
      return new NoLeaderError("leadership is being transferred to another manager");
    case "too-much":
      return new TryAgainError("too many proposals are uncommitted; try again");
    case "change-pending":
    case "joint":
    case "not-joint":
      return new TryAgainError("another membership change is in progress; try again");
  }
}
