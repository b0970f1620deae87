/**
 * Read index requests that await confirmation by a quorum that this leader still leads. Everything
 * committed before a request was made is then at or below the commit index noted with it (thesis,
 * 6.4). A heartbeat carries the number of the newest request; the reply confirms it and all before.
 */
import type { MemberId } from "./member-id.js";
import { type JointConfig, reachedByQuorum } from "./quorum.js";

export interface ReadRequest {
  readonly from: MemberId;
  readonly request: string;
}

interface WaitingRead extends ReadRequest {
  readonly number: number;
  readonly index: number;
}

/**
 * A member repeats its request until it has an answer. On a slow link the earlier ones must stay, or
 * none would live until it is confirmed.
 */
const WAITING_PER_MEMBER_MAX = 16;

export class ReadRequests {
  /** Ordered by number. */
  #waiting: WaitingRead[] = [];
  /**
   * Received before the term's first commit, when the commit index may be behind. At most one per
   * member.
   */
  #postponed: ReadRequest[] = [];
  #newest = 0;
  readonly #confirmed = new Map<MemberId, number>();

  /** Number of the newest waiting request, for the next heartbeats; 0 for none. */
  get newest(): number {
    return this.#waiting.at(-1)?.number ?? 0;
  }

  /** Replaces the newest request of a member that has too many. */
  add(read: ReadRequest, committedIndex: number): void {
    this.#newest++;
    const own = this.#waiting.filter(({ from }) => from === read.from);
    this.#waiting = [
      ...this.#waiting.filter((other) => other !== own[WAITING_PER_MEMBER_MAX - 1]),
      { ...read, number: this.#newest, index: committedIndex },
    ];
  }

  postpone(read: ReadRequest): void {
    this.#postponed = [...this.#postponed.filter(({ from }) => from !== read.from), read];
  }

  takePostponed(): readonly ReadRequest[] {
    const reads = this.#postponed;
    this.#postponed = [];
    return reads;
  }

  confirm(by: MemberId, number: number): void {
    this.#confirmed.set(by, Math.max(number, this.#confirmed.get(by) ?? 0));
  }

  /** Removes and returns the requests that a quorum has confirmed. */
  takeConfirmed(electorate: JointConfig): readonly (ReadRequest & { readonly index: number })[] {
    if (this.#waiting.length === 0) return [];
    const upTo = reachedByQuorum(electorate, (id) => this.#confirmed.get(id));
    const open = this.#waiting.findIndex(({ number }) => number > upTo);
    return this.#waiting.splice(0, open === -1 ? this.#waiting.length : open);
  }
}
