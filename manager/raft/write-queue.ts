/**
 * Makes the writes of a Raft member durable, in order. Appends are passed to the log without
 * waiting for each other, which lets them share syncs. A snapshot waits for everything before it,
 * and everything after it waits for the snapshot. Writes that find the disk full are kept and
 * retried.
 */
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { SnapshotId } from "./core/message.js";
import type { Write } from "./core/ready.js";
import { StorageFullError } from "./files/log-errors.js";
import type { AppendRequest, LogFile } from "./log/log-file.js";

export interface WriteQueueOptions {
  readonly log: LogFile;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Replaces the state with a snapshot, whose data is already on disk, and the log with `follows`.
   */
  readonly install: (snapshot: SnapshotId, follows: AppendRequest) => Promise<void>;
  /** Called in the order of the writes. */
  readonly onWritten: (write: Write) => void;
  readonly onDiskFull: () => void;
  /** Any error but a full disk: the process must exit. */
  readonly onFailed: (error: unknown) => void;
}

/** Space is usually freed by an operator, so one attempt per second is enough. */
const RETRY_MS = 1_000;
/** Slower writes are logged: users notice the delay. */
const SLOW_DISK_MS = 500;

interface QueuedWrite {
  readonly write: Write;
  /** The hard state as of this write, even if an earlier one changed it. */
  readonly hardState: Write["hardState"];
  state: "waiting" | "writing" | "done" | "disk-full";
}

export class WriteQueue {
  readonly #options: WriteQueueOptions;
  /** The writes, in order; the first ones are already passed to the log. */
  #writes: QueuedWrite[] = [];
  #hardState: Write["hardState"];
  #state: "open" | "installing" | "full" | "failed" = "open";
  #idle: (() => void)[] = [];
  readonly #closing = new AbortController();

  constructor(options: WriteQueueOptions) {
    this.#options = options;
  }

  push(write: Write): void {
    this.#hardState = write.hardState ?? this.#hardState;
    this.#writes.push({ write, hardState: this.#hardState, state: "waiting" });
    this.#pump();
  }

  /** Resolves once the queue is empty, or nothing more will be written. */
  async close(): Promise<void> {
    this.#closing.abort(new Error("the log is closing"));
    if (this.#writes.length === 0 || this.#state === "full" || this.#state === "failed") return;
    await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  /** Starts all writes that need not wait. */
  #pump(): void {
    for (const item of this.#writes) {
      if (this.#state !== "open") return;
      if (item.state !== "waiting") continue;
      const first = item === this.#writes[0];
      if (item.write.snapshot !== undefined) {
        if (first) this.#install(item, item.write.snapshot);
        return;
      }
      const request = requestOf(item);
      if (request === undefined) {
        item.state = "done";
        continue;
      }
      item.state = "writing";
      this.#append(item, request);
    }
    this.#settle();
  }

  #append(item: QueuedWrite, request: AppendRequest): void {
    const { log, clock, logger } = this.#options;
    const startMs = clock.nowMs();
    log.append(request).then(
      () => {
        item.state = "done";
        const tookMs = Math.round(clock.nowMs() - startMs);
        if (tookMs > SLOW_DISK_MS) logger.warn({ tookMs }, "the disk of the log is slow");
        this.#settle();
        this.#pump();
      },
      (error: unknown) => {
        if (!(error instanceof StorageFullError)) return this.#fail(error);
        // The log rejects all appends queued behind it too; they are retried together.
        item.state = "disk-full";
        this.#retryOnceRefused();
      },
    );
  }

  #install(item: QueuedWrite, snapshot: SnapshotId): void {
    this.#state = "installing";
    this.#options.install(snapshot, appendOf(item)).then(
      () => {
        this.#state = "open";
        item.state = "done";
        this.#settle();
        this.#pump();
      },
      (error: unknown) => {
        if (!(error instanceof StorageFullError)) return this.#fail(error);
        this.#state = "open";
        item.state = "disk-full";
        this.#retryOnceRefused();
      },
    );
  }

  /** Reports completed writes in order. */
  #settle(): void {
    for (let next = this.#writes[0]; next?.state === "done"; next = this.#writes[0]) {
      this.#writes.shift();
      this.#options.onWritten(next.write);
    }
    if (this.#writes.length === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }

  #retryOnceRefused(): void {
    if (this.#state === "full" || this.#writes.some(({ state }) => state === "writing")) return;
    const { clock, onDiskFull } = this.#options;
    this.#state = "full";
    for (const resolve of this.#idle.splice(0)) resolve();
    onDiskFull();
    clock.sleep(RETRY_MS, this.#closing.signal).then(
      () => this.#retry(),
      () => undefined,
    );
  }

  #retry(): void {
    this.#state = "open";
    for (const item of this.#writes) if (item.state === "disk-full") item.state = "waiting";
    this.#pump();
  }

  #fail(error: unknown): void {
    if (this.#state === "failed") return;
    this.#state = "failed";
    for (const resolve of this.#idle.splice(0)) resolve();
    this.#options.onFailed(error);
  }
}

/**
 * Undefined if nothing has to be durable: a commit index alone is learned again after a crash. It
 * is written with the next entries, though. A membership change takes effect once it is known to be
 * committed, and only then the next one is proposed. So a member with the next change in its log
 * must know that the previous one is committed. Otherwise, after a crash, it would count votes by a
 * membership from two changes ago, whose majority need not overlap the current one.
 */
function requestOf(item: QueuedWrite): AppendRequest | undefined {
  return item.write.mustSync ? appendOf(item) : undefined;
}

function appendOf({ write: { entries }, hardState }: QueuedWrite): AppendRequest {
  return hardState === undefined ? { entries } : { entries, hardState };
}
