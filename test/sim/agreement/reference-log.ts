/**
 * A reference copy of the replicated log and state: each entry as the first manager applied it.
 * Everything that another manager applies, restores or acknowledges is compared with it.
 */
import type { CommittedEntry, ProposalReceipt } from "../../../manager/raft/replicated-log.js";
import { Store } from "../../../manager/store/store.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import type { Consensus } from "../cluster/consensus.js";

/** Pending proposals are removed after this time. */
const PROPOSAL_TTL_MS = 60_000;

export class ReferenceLog {
  readonly store: Store;
  onViolation: Consensus["onViolation"] = () => undefined;
  readonly #clock: Clock;
  /** Index 1 comes first. */
  readonly #entries: CommittedEntry[] = [];
  readonly #appendedMs: number[] = [];
  /** Applied index per manager. */
  readonly #applied = new Map<string, number>();
  readonly #hashes = new Map<number, string>();
  /** Time of the state that each pending proposal is based on. */
  readonly #decidedMs = new Map<string, number>();
  /** Proposals whose proposer is waiting. With a slow disk, it still waits after others have applied them. */
  readonly #waiting = new Map<string, { readonly by: string; readonly atMs: number }>();
  #commitMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.store = new Store({ clock, logger: silentLogger });
    this.#recordHash();
  }

  /**
   * Age of the state that the latest committed entry was based on: the time since its proposal,
   * plus the proposer's lag at that point.
   */
  get commitMs(): number {
    return this.#commitMs;
  }

  /** How long `by` has been waiting for a commit. */
  waitingMs(by: string): number {
    for (const { by: proposer, atMs } of this.#waiting.values()) {
      if (proposer === by) return this.#clock.nowMs() - atMs;
    }
    return 0;
  }

  proposed(by: string, data: Uint8Array): void {
    const [text, atMs] = [textOf(data), this.#clock.nowMs()];
    this.#decidedMs.set(text, this.#knownUntilMs(by) ?? atMs);
    this.#waiting.set(text, { by, atMs });
  }

  /** The proposal was dropped, or its outcome is unknown. */
  abandoned(data: Uint8Array): void {
    this.#waiting.delete(textOf(data));
  }

  died(by: string): void {
    this.#applied.delete(by);
    for (const [text, { by: proposer }] of this.#waiting) {
      if (proposer === by) this.#waiting.delete(text);
    }
  }

  /** An acknowledged proposal must be committed, permanently. */
  acknowledged(by: string, data: Uint8Array, { index, term }: ProposalReceipt): void {
    this.#waiting.delete(textOf(data));
    const entry = this.#entries[index - 1];
    if (entry?.term === term && textOf(entry.data) === textOf(data)) return;
    this.onViolation("what is acknowledged is committed", `${by}: entry ${index} of term ${term}`);
  }

  /** Call before `by` applies the entries itself. */
  onApply(by: string, entries: readonly CommittedEntry[]): void {
    this.#applied.set(by, entries.at(-1)?.index ?? 0);
    for (const entry of entries) {
      const known = this.#entries[entry.index - 1];
      if (known === undefined) this.#append(by, entry);
      else if (known.term !== entry.term || textOf(known.data) !== textOf(entry.data)) {
        const detail = `${by} applies another entry ${entry.index} than was applied before`;
        this.onViolation("managers apply the same entries", detail);
      }
    }
  }

  /** Managers at the same sequence number must have the same state. */
  checkState(by: string, store: Store): void {
    const { sequence } = store.committed;
    const known = this.#hashes.get(sequence);
    if (known === store.stateHash()) return;
    const detail = `${by} has ${store.stateHash()} at ${sequence}, others ${known ?? "nothing"}`;
    this.onViolation("managers at the same sequence number have the same state", detail);
  }

  /** Commit time of the first entry that `by` has not applied; undefined if it is up to date. */
  #knownUntilMs(by: string): number | undefined {
    return this.#appendedMs[this.#applied.get(by) ?? this.#entries.length];
  }

  #append(by: string, entry: CommittedEntry): void {
    const last = this.#entries.at(-1);
    if (entry.index !== this.#entries.length + 1) {
      this.onViolation("entries are applied in order", `${by} applies ${entry.index} too early`);
      return;
    }
    if (last !== undefined && entry.term < last.term) {
      const detail = `entry ${entry.index} is of term ${entry.term}, the one before of ${last.term}`;
      this.onViolation("terms never fall along the log", detail);
    }
    this.#entries.push(entry);
    this.#appendedMs.push(this.#clock.nowMs());
    this.#countCommit(entry.data);
    this.store.apply([entry]);
    this.#recordHash();
  }

  #countCommit(data: Uint8Array): void {
    const nowMs = this.#clock.nowMs();
    const text = textOf(data);
    this.#commitMs = nowMs - (this.#decidedMs.get(text) ?? nowMs);
    this.#decidedMs.delete(text);
    for (const [other, atMs] of this.#decidedMs) {
      if (nowMs - atMs < PROPOSAL_TTL_MS) break;
      this.#decidedMs.delete(other);
    }
  }

  #recordHash(): void {
    this.#hashes.set(this.store.committed.sequence, this.store.stateHash());
  }
}

function textOf(data: Uint8Array): string {
  return Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString("latin1");
}
