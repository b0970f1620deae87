/**
 * Whether this member leads. Leadership takes effect with the term's own first entry, when all
 * entries before it are applied; it ends as soon as the role changes.
 */
import { OutcomeUnknownError } from "../../shared/errors/cluster-error.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { MemberId } from "./core/member-id.js";
import { votersOf } from "./core/membership.js";
import type { Entry } from "./core/message.js";
import type { RaftStatus } from "./core/node.js";
import { notLeaderError, type ProposalQueue } from "./proposal-queue.js";
import type { Leadership, StateMachine } from "./replicated-log.js";

export interface LeadershipTrackerOptions {
  readonly status: () => RaftStatus;
  readonly proposals: ProposalQueue;
  readonly stateMachine: StateMachine;
  readonly onLeader?: (leader: MemberId | undefined) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Within this time, a new leader has usually committed or replaced the old leader's entries. */
const UNKNOWN_AFTER_MS = 2_000;

export class LeadershipTracker {
  readonly #options: LeadershipTrackerOptions;
  readonly #proposals: ProposalQueue;
  #current: Leadership;
  #outcomeTimer: Timer | undefined;

  constructor(options: LeadershipTrackerOptions) {
    this.#options = options;
    this.#proposals = options.proposals;
    this.#current = { kind: "follower", term: options.status().term };
  }

  get current(): Leadership {
    return this.#current;
  }

  /** Called after the state machine has applied `entries`. */
  applied(entries: readonly Entry[]): void {
    const { role, term } = this.#options.status();
    if (role !== "leader" || this.#current.kind === "leader") return;
    if (!entries.some((entry) => entry.term === term)) return;
    this.#outcomeTimer?.cancel();
    this.#current = { kind: "leader", term };
    this.#options.stateMachine.leadershipChanged(this.#current);
  }

  roleChanged(): void {
    const { role, term, leader } = this.#options.status();
    this.#options.logger.info({ role, term, leader }, "the raft role or leader changed");
    this.#options.onLeader?.(leader);
    if (role === "leader") return;
    const led = this.#current.kind === "leader";
    this.#current = { kind: "follower", term };
    if (!led) return;
    this.#options.stateMachine.leadershipChanged(this.#current);
    this.#proposals.dropWaiting(notLeaderError());
    this.#outcomeTimer = this.#options.clock.after(UNKNOWN_AFTER_MS, () => {
      this.#proposals.giveUp(new OutcomeUnknownError("this manager lost leadership"));
    });
  }

  close(): void {
    this.#outcomeTimer?.cancel();
  }
}

/** The active voter with the longest log; undefined if no other one is active. */
export function transferCandidate(status: RaftStatus): MemberId | undefined {
  const { id, membership, progress } = status;
  const [best] = votersOf(membership)
    .filter((voter) => voter !== id && progress.get(voter)?.recentActive === true)
    .sort((a, b) => (progress.get(b)?.matchIndex ?? 0) - (progress.get(a)?.matchIndex ?? 0));
  return best;
}
