/**
 * The leader's sending side: tracks the progress of each member, sends appends, snapshots and
 * heartbeats, and commits what a quorum has of this term (paper, 5.4.2).
 */
import type { MemberId } from "./member-id.js";
import type { MemberState } from "./member-state.js";
import { membersOf } from "./membership.js";
import { totalBytes } from "./message.js";
import { Progress } from "./progress.js";
import { reachedByQuorum, voteResult } from "./quorum.js";

export class Replication {
  readonly #state: MemberState;
  /** The members are in ascending order of id. */
  #progress = new Map<MemberId, Progress>();

  /** Starts a term, in which the other members' progress is not known yet. */
  constructor(state: MemberState) {
    this.#state = state;
    this.#updateProgress({ isActive: false, nextIndex: state.log.lastIndex + 1 });
    const own = this.#progress.get(state.id);
    if (own === undefined) return;
    own.matchIndex = state.log.lastIndex;
    own.becomeReplicate();
    own.recentActive = true;
  }

  get members(): ReadonlyMap<MemberId, Progress> {
    return this.#progress;
  }

  of(id: MemberId): Progress | undefined {
    return this.#progress.get(id);
  }

  /** Adds and removes members. New ones count as active until the next quorum check. */
  membershipChanged(): void {
    this.#updateProgress({ isActive: true, nextIndex: Math.max(this.#state.log.lastIndex, 1) });
  }

  /** @returns whether the commit index advanced. */
  commit(): boolean {
    const { log, term, membership } = this.#state;
    const index = reachedByQuorum(membership, (id) => this.#progress.get(id)?.matchIndex);
    // An entry of an older term may still be replaced, even if a quorum has it (paper, figure 8).
    if (index <= log.committedIndex || !log.has({ term, index })) return false;
    log.commitTo(index);
    return true;
  }

  /** Whether a quorum was active since the last call; resets the activity of all members. */
  isQuorumActive(): boolean {
    const voters = [...this.#progress].filter(([, { learner }]) => !learner);
    const activity = new Map(voters.map(([id, { recentActive }]) => [id, recentActive]));
    for (const [id, progress] of this.#progress) {
      if (id !== this.#state.id) progress.recentActive = false;
    }
    return voteResult(this.#state.membership, activity) === "won";
  }

  appendToAll(): void {
    for (const [id] of this.#others()) this.append(id, "also-empty");
  }

  /** Sends pending entries to all members that lack any. */
  probeAll(): void {
    for (const [id] of this.#others()) this.append(id, "not-empty");
  }

  /** Sends appends as long as there are entries and in-flight capacity. */
  appendAll(id: MemberId): void {
    while (this.append(id, "not-empty") === "sent");
  }

  /** @param what `also-empty`: also without entries, to probe or to send the commit index. */
  append(id: MemberId, what: "also-empty" | "not-empty"): "sent" | "not-sent" {
    const { log, settings } = this.#state;
    const progress = this.#progress.get(id);
    if (progress === undefined || progress.paused) return "not-sent";
    const index = progress.nextIndex - 1;
    const term = log.term(index);
    if (term === undefined) return this.#sendSnapshot(id, progress);
    // At the in-flight limit, an empty append still finds out whether earlier ones arrived.
    const throttled = progress.state === "replicate" && progress.inFlight.full;
    const entries = throttled
      ? []
      : log.slice(progress.nextIndex, log.lastIndex + 1, settings.limits.messageBytes);
    if (entries.length === 0 && what === "not-empty") return "not-sent";
    const commit = log.committedIndex;
    this.#state.send(id, { kind: "append", previous: { term, index }, entries, commit });
    progress.sent(entries.length, totalBytes(entries));
    progress.sentCommit(commit);
    return "sent";
  }

  /** @param read see `Heartbeat`. */
  heartbeatToAll(read: number): void {
    for (const [id, progress] of this.#others()) {
      // The commit index ends at `matchIndex`: the member could otherwise commit a conflicting entry.
      const commit = Math.min(progress.matchIndex, this.#state.log.committedIndex);
      this.#state.send(id, { kind: "heartbeat", commit, read });
      progress.sentCommit(commit);
    }
  }

  #sendSnapshot(id: MemberId, progress: Progress): "sent" | "not-sent" {
    const snapshot = this.#state.settings.latestSnapshot();
    // Snapshots are large: none is sent to an inactive member.
    if (!progress.recentActive || snapshot === undefined) return "not-sent";
    progress.becomeSnapshot(snapshot.index);
    this.#state.send(id, { kind: "snapshot", snapshot });
    return "sent";
  }

  #updateProgress(added: { readonly isActive: boolean; readonly nextIndex: number }): void {
    const { membership, settings } = this.#state;
    const known = this.#progress;
    this.#progress = new Map(
      membersOf(membership).map((id) => {
        const learner = membership.learners.includes(id);
        const { inFlight } = settings.limits;
        const progress = known.get(id) ?? new Progress({ ...added, learner, limits: inFlight });
        progress.learner = learner;
        return [id, progress];
      }),
    );
  }

  #others(): readonly (readonly [MemberId, Progress])[] {
    return [...this.#progress].filter(([id]) => id !== this.#state.id);
  }
}
