/**
 * Linearizable reads. Concurrent reads share one read index request, of which one is outstanding at
 * a time. It is retried if no answer arrives (a leader that fails loses it), but a late answer still
 * counts. The reads resolve once this member has applied the returned index.
 */
import { onAbort } from "../../shared/async/signals.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { ReadState } from "./core/member-state.js";

interface WaitingRead {
  /** Number of the first request that is sent after the read began. */
  readonly firstRequest: number;
  readonly resolve: (index: number) => void;
}

/** After this long without an answer, the leader has most likely changed. */
const RETRY_MS = 300;

export class PendingReads {
  readonly #clock: Clock;
  readonly #ask: (request: string) => void;
  /**
   * Distinguishes requests of this process from those before a restart, whose late answers must be
   * ignored.
   */
  readonly #prefix: string;
  #sentCount = 0;
  /** Reads that arrived after the current request was sent: its answer may be too old for them. */
  #next = new Set<WaitingRead>();
  #current: { readonly request: string; readonly reads: Set<WaitingRead> } | undefined;
  #retry: Timer | undefined;
  /** Confirmed reads whose index is not applied yet. */
  #confirmed: { readonly index: number; readonly reads: Set<WaitingRead> }[] = [];

  /** @param options.ask see `RaftNode.read`; the answer arrives through `answered`, or never. */
  constructor(options: {
    readonly clock: Clock;
    readonly prefix: string;
    readonly ask: (request: string) => void;
  }) {
    this.#clock = options.clock;
    this.#prefix = options.prefix;
    this.#ask = options.ask;
  }

  /** @throws the signal's reason. */
  read(signal: AbortSignal): Promise<number> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const read = {
        firstRequest: this.#sentCount + 1,
        resolve: (index: number): void => {
          unlisten();
          resolve(index);
        },
      };
      const unlisten = onAbort(signal, () => {
        this.#next.delete(read);
        this.#current?.reads.delete(read);
        for (const { reads } of this.#confirmed) reads.delete(read);
        reject(signal.reason as Error);
      });
      this.#next.add(read);
      this.#sendNext();
    });
  }

  answered({ request, index }: ReadState, appliedIndex: number): void {
    if (this.#current?.request !== request) {
      this.#answeredLate({ request, index });
      this.applied(appliedIndex);
      return;
    }
    const { reads } = this.#current;
    this.#retry?.cancel();
    this.#current = undefined;
    this.#confirmed.push({ index, reads });
    this.applied(appliedIndex);
    this.#sendNext();
  }

  applied(index: number): void {
    const ready = this.#confirmed.filter((answer) => answer.index <= index);
    if (ready.length === 0) return;
    this.#confirmed = this.#confirmed.filter((answer) => answer.index > index);
    for (const { reads } of ready) for (const { resolve } of reads) resolve(index);
  }

  close(): void {
    this.#retry?.cancel();
  }

  /** On a slow link every answer arrives after its request was repeated. */
  #answeredLate({ request, index }: ReadState): void {
    const waiting = this.#current?.reads;
    if (waiting === undefined || !request.startsWith(`${this.#prefix}.`)) return;
    const number = Number(request.slice(this.#prefix.length + 1));
    const reads = new Set([...waiting].filter(({ firstRequest }) => firstRequest <= number));
    for (const read of reads) waiting.delete(read);
    this.#confirmed.push({ index, reads });
  }

  #sendNext(): void {
    if (this.#current !== undefined || this.#next.size === 0) return;
    this.#current = { request: this.#newRequest(), reads: this.#next };
    this.#next = new Set();
    this.#sendCurrent();
  }

  #sendCurrent(): void {
    const current = this.#current;
    if (current === undefined) return;
    this.#retry = this.#clock.after(RETRY_MS, () => {
      // All reads that wait by now can share the new request.
      const reads = new Set([...current.reads, ...this.#next]);
      this.#next = new Set();
      this.#current = reads.size === 0 ? undefined : { request: this.#newRequest(), reads };
      this.#sendCurrent();
    });
    this.#ask(current.request);
  }

  #newRequest(): string {
    this.#sentCount++;
    return `${this.#prefix}.${this.#sentCount}`;
  }
}
