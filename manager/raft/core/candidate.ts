/**
 * The candidate role. A pre-candidate checks whether it could win, without raising the term of any
 * member; a candidate then requests votes. Its own vote counts once it is durable.
 */
import type { MemberId } from "./member-id.js";
import type { MemberState } from "./member-state.js";
import { votersOf } from "./membership.js";
import type { ElectionPhase, Message } from "./message.js";
import { voteResult } from "./quorum.js";
import type { Role, Transition } from "./role.js";
import { tickElection } from "./tick-election.js";

export class Candidate implements Role {
  readonly kind: "pre-candidate" | "candidate";
  readonly #state: MemberState;
  readonly #phase: ElectionPhase;
  readonly #votes = new Map<MemberId, boolean>();

  constructor(state: MemberState, phase: ElectionPhase) {
    this.#state = state;
    this.#phase = phase;
    this.kind = phase === "vote" ? "candidate" : "pre-candidate";
  }

  /** Called once, when the role begins. */
  campaign(cause: "timeout" | "transfer"): void {
    const state = this.#state;
    const phase = this.#phase;
    // A pre-vote is for the term that the election would have.
    const term = phase === "vote" ? state.term : state.term + 1;
    for (const id of votersOf(state.membership)) {
      if (id === state.id) {
        const { committed } = state.log;
        state.sendAfterWrite(id, { kind: "vote-reply", phase, granted: true, committed }, term);
      } else {
        const { last, committed } = state.log;
        const request = { kind: "vote-request", phase, last, cause, committed } as const;
        state.outbox.push({ ...request, from: state.id, to: id, term });
      }
    }
  }

  tick(): Transition {
    return tickElection(this.#state);
  }

  step(message: Message): Transition {
    if (message.kind !== "vote-reply" || message.phase !== this.#phase) return undefined;
    // A late pre-vote for a term that has begun since would depose the winner of that term.
    if (this.#phase === "pre-vote" && message.granted && message.term <= this.#state.term)
      return undefined;
    if (!this.#votes.has(message.from)) this.#votes.set(message.from, message.granted);
    switch (voteResult(this.#state.membership, this.#votes)) {
      case "won":
        return this.#phase === "vote"
          ? { become: "leader" }
          : { become: "candidate", call: "pre-vote-won" };
      case "lost":
        return { become: "follower", leader: undefined };
      case "pending":
        return undefined;
    }
  }
}
