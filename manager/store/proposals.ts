/**
 * The write path of the store: the speculative head and the commands in flight. A write runs on the
 * head and is proposed at once, without waiting for earlier proposals to commit.
 *
 * The head is valid only while every committed command has first been applied to it. A dropped
 * proposal or a command of another manager discards the head; a new one starts from the committed
 * state once nothing is in flight.
 */
import { assert } from "../../shared/errors/assert.js";
import {
  ClusterError,
  type ErrorCode,
  InvalidArgumentError,
  NoLeaderError,
  TryAgainError,
} from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { ProtoWriter } from "../../shared/rpc/proto-writer.js";
import type { Leadership, ReplicatedLog } from "../raft/replicated-log.js";
import type { EncodedCommand } from "./command-codec.js";
import type { ApplyResult, Refusal } from "./core/apply.js";
import { Head } from "./core/head.js";
import type { ReplicatedState } from "./core/replicated-state.js";
import type { RequestOutcome } from "./core/request-history.js";
import { IN_FLIGHT_BYTES_MAX, IN_FLIGHT_COMMANDS_MAX } from "./limits.js";
import type { Transaction, UpdateOptions } from "./store-access.js";
import { HeadTransaction } from "./transaction.js";

/**
 * An id is long enough for a UUID with a prefix. Its length is limited, because every manager keeps
 * the newest 10,000 in memory.
 */
const REQUEST_ID = /^[\x21-\x7e]{1,128}$/;

export interface Proposal extends EncodedCommand {
  readonly head: Head;
  /** The result of `apply`, once committed. */
  applied?: ApplyResult;
}

export class Proposals {
  readonly #replica: () => ReplicatedState;
  readonly #clock: Clock;
  #log: ReplicatedLog | undefined;
  #leading = false;
  #head: Head | undefined;
  /** The proposals that are not committed yet, in their order. */
  readonly #inFlight: Proposal[] = [];
  #inFlightBytes = 0;
  /**
   * Result of the newest proposal. Proposals settle in order, so all earlier ones have settled
   * before it.
   */
  #newest: Promise<ApplyResult> | undefined;
  readonly #byRequest = new Map<string, Promise<ApplyResult>>();
  #writing = false;
  /** Reused by all writes: they never overlap, and `take` copies the encoded bytes. */
  readonly #writer = new ProtoWriter();

  constructor(replica: () => ReplicatedState, clock: Clock) {
    this.#replica = replica;
    this.#clock = clock;
  }

  connect(log: ReplicatedLog): void {
    this.#log = log;
  }

  leadershipChanged(leadership: Leadership): void {
    this.#leading = leadership.kind === "leader";
    this.#head = undefined;
    this.beginHead();
  }

  /**
   * Starts a new head if this manager leads, has none, and nothing from an earlier head is in
   * flight.
   */
  beginHead(): void {
    if (!this.#leading || this.#head !== undefined || this.#inFlight.length > 0) return;
    this.#head = new Head(this.#replica().tables);
  }

  /** Discards the head, because the committed state no longer matches the one it was based on. */
  endHead(): void {
    this.#head = undefined;
  }

  async update<T>(write: (tx: Transaction) => T, options?: UpdateOptions<T>): Promise<T> {
    const { log, head } = this.#requireWritable();
    checkRequestId(options?.requestId);
    const earlierResult = options && this.#earlierResult(options);
    if (earlierResult !== undefined) return earlierResult;
    const header = {
      atMs: this.#clock.wallMs(),
      ...(options !== undefined && { requestId: options.requestId }),
    };
    const tx = new HeadTransaction(head, header, this.#writer);
    let value: T;
    try {
      value = this.#run(write, tx);
    } catch (error) {
      await this.#newest; // the error may be based on state that is not committed, and may never be
      throw error;
    }
    if (!tx.hasChanges) {
      await this.#newest;
      return value;
    }
    const result = await this.#propose(log, head, tx, options?.requestId);
    if (result.kind === "applied") return value;
    if (result.kind === "refused") throw new RefusedError(result.refusal, result.cause);
    assert(options !== undefined, "only a command with a request id can be a repeated one");
    return replayOutcome(result.outcome, options);
  }

  /**
   * Matches a committed entry with the oldest proposal in flight. @returns undefined for an entry
   * of another manager.
   */
  takeCommitted(data: Uint8Array): Proposal | undefined {
    const oldest = this.#inFlight[0];
    if (oldest === undefined || !sameBytes(oldest.data, data)) {
      this.endHead();
      return undefined;
    }
    this.#inFlight.shift();
    this.#inFlightBytes -= data.length;
    return oldest;
  }

  /** Must be called after the command of `proposal` was applied to the committed tables. */
  markApplied(proposal: Proposal, applied: ApplyResult): void {
    proposal.applied = applied;
    if (proposal.head !== this.#head) return;
    // The command was valid on the head; if it is not valid on the tables, the two have diverged.
    if (applied.kind === "applied") this.#head.committed();
    else this.endHead();
  }

  #requireWritable(): { readonly log: ReplicatedLog; readonly head: Head } {
    assert(!this.#writing, "writes must not be nested");
    if (this.#log === undefined || !this.#leading)
      throw new NoLeaderError("this manager is not the leader");
    if (this.#head === undefined)
      throw new TryAgainError("dropped proposals are still being discarded; try again");
    const count = this.#inFlight.length;
    if (count >= IN_FLIGHT_COMMANDS_MAX || this.#inFlightBytes >= IN_FLIGHT_BYTES_MAX)
      throw new TryAgainError(
        `${count} commands (${this.#inFlightBytes} bytes) are waiting to be committed; try again`,
      );
    return { log: this.#log, head: this.#head };
  }

  /** The result of an earlier request with the same id, applied or in flight. */
  #earlierResult<T>(options: UpdateOptions<T>): Promise<T> | undefined {
    const known = this.#replica().requests.get(options.requestId);
    if (known !== undefined) return Promise.resolve(replayOutcome(known, options));
    const inFlight = this.#byRequest.get(options.requestId);
    return inFlight?.then(() => {
      const outcome = this.#replica().requests.get(options.requestId);
      assert(outcome !== undefined, "the outcome of a committed request is stored");
      return replayOutcome(outcome, options);
    });
  }

  #run<T>(write: (tx: Transaction) => T, tx: HeadTransaction): T {
    this.#writing = true;
    try {
      const value = write(tx);
      tx.throwIfFailed();
      if (!tx.hasChanges) tx.rollback();
      return value;
    } catch (error) {
      tx.rollback();
      throw error;
    } finally {
      tx.close();
      this.#writing = false;
    }
  }

  #propose(
    log: ReplicatedLog,
    head: Head,
    tx: HeadTransaction,
    requestId: string | undefined,
  ): Promise<ApplyResult> {
    const proposal: Proposal = { ...tx.finish(), head };
    head.proposed();
    this.#inFlight.push(proposal);
    this.#inFlightBytes += proposal.data.length;
    const outcome = this.#awaitCommit(log.propose(proposal.data), proposal).finally(() => {
      if (requestId !== undefined) this.#byRequest.delete(requestId);
      if (this.#newest === outcome) this.#newest = undefined;
    });
    if (requestId !== undefined) this.#byRequest.set(requestId, outcome);
    this.#newest = outcome;
    return outcome;
  }

  async #awaitCommit(commit: Promise<unknown>, proposal: Proposal): Promise<ApplyResult> {
    try {
      await commit;
    } catch (error) {
      this.#dropped(proposal);
      throw error;
    }
    assert(
      proposal.applied !== undefined,
      "the log reported a proposal as applied, but never delivered it",
    );
    return proposal.applied;
  }

  #dropped(proposal: Proposal): void {
    if (proposal.head === this.#head) this.endHead();
    const index = this.#inFlight.indexOf(proposal);
    if (index === -1) return;
    this.#inFlight.splice(index, 1);
    this.#inFlightBytes -= proposal.data.length;
    this.beginHead();
  }
}

/** @throws InvalidArgumentError it is too long, or has characters other than printable ASCII. */
function checkRequestId(requestId: string | undefined): void {
  if (requestId !== undefined && !REQUEST_ID.test(requestId))
    throw new InvalidArgumentError(
      "a request id must have 1 to 128 printable ASCII characters and no spaces",
    );
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a === b || (a.length === b.length && Buffer.compare(a, b) === 0);
}

/** The command was rejected by `apply`, now or when the same request was first applied. */
export class RefusedError extends ClusterError {
  readonly code: ErrorCode;

  constructor(refusal: Refusal, cause?: unknown) {
    super(refusal.message, { cause });
    this.code = refusal.code;
  }
}

/** @throws RefusedError the request failed when it was first applied. */
function replayOutcome<T>(outcome: RequestOutcome, options: UpdateOptions<T>): T {
  if (outcome.error !== undefined) throw new RefusedError(outcome.error);
  return options.replay(outcome);
}
