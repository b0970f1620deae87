/**
 * A process that stays open and reads commands from standard input: `nft -i`, `ip -batch -`,
 * `bridge -batch -`.
 *
 * Starting a process for each change costs far more than the change: a fork takes longer the larger
 * this process is, and closing a netlink socket that changed rules or elements waits for an RCU
 * grace period, 20 ms for one socket and half a second for thirty.
 */
import type { ChildProcessByStdio } from "node:child_process";
import type { Readable, Writable } from "node:stream";

import { assert } from "../../../shared/errors/assert.js";

/** Commands take milliseconds; the limit keeps a hanging process from blocking the rest. */
const COMMAND_TIMEOUT_MS = 20_000;
/**
 * `nft -i` keeps its whole input as history, so the process is replaced after this many characters.
 */
const INPUT_MAX_CHARS = 1_000_000;
/**
 * An invalid command sent after each batch: the error it causes marks the end of the batch's
 * output.
 */
const END_MARKER = "skep_answered";
/**
 * `nft` prints an error (since 1.1.7 in two lines), the line and a marker under it; `ip` prints the
 * line and a count.
 */
const END_MARKER_ERROR = new RegExp(
  `^(?:Error: .*\\n(?:expected any of: .*\\n)?)?.*${END_MARKER}.*\\n(?: *\\^+|Command failed.*)\\n`,
  "m",
);

/** `exited`: it is unknown which commands took effect. */
export interface SessionResult {
  readonly kind: "completed" | "exited";
  /** Empty if there was no error. */
  readonly errorOutput: string;
}

export class ProcessSession {
  readonly #child: ChildProcessByStdio<Writable, null, Readable>;
  #writtenChars = 0;
  #output = "";
  #hasResponded = false;
  #hasEnded = false;
  #resolve: ((answer: SessionResult) => void) | undefined;

  constructor(child: ChildProcessByStdio<Writable, null, Readable>) {
    this.#child = child;
    // This comes first, because the next lines throw if no descriptors were left for the pipes.
    for (const event of ["error", "close"] as const) child.on(event, () => this.#onExit());
    child.stderr.setEncoding("utf8").on("data", (text: string) => this.#read(text));
    child.stdin.on("error", () => undefined); // it ended before it read the input
    // Neither the process nor its pipes keep this process running.
    child.unref();
    for (const pipe of [child.stdin, child.stderr]) handleOf(pipe).unref();
  }

  /** `expired`: replace it before the next command. */
  get state(): "open" | "expired" | "exited" {
    if (this.#hasEnded) return "exited";
    return this.#writtenChars < INPUT_MAX_CHARS ? "open" : "expired";
  }

  /** False with builds of `nft` that have no interactive mode. */
  get hasResponded(): boolean {
    return this.#hasResponded;
  }

  /**
   * Resolves once all lines are executed. One call at a time.
   * @param lines without the last newline
   */
  async execute(lines: string): Promise<SessionResult> {
    assert(this.#resolve === undefined, "one batch at a time");
    if (this.#hasEnded) return { kind: "exited", errorOutput: "" };
    const text = `${lines}\n${END_MARKER}\n`;
    this.#writtenChars += text.length;
    const limit = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
    const kill = (): unknown => this.#child.kill("SIGKILL");
    limit.addEventListener("abort", kill);
    handleOf(this.#child.stderr).ref();
    try {
      return await new Promise<SessionResult>((resolve) => {
        this.#resolve = resolve;
        this.#child.stdin.write(text);
      });
    } finally {
      limit.removeEventListener("abort", kill);
      handleOf(this.#child.stderr).unref();
    }
  }

  end(): void {
    this.#child.stdin.end();
  }

  #read(text: string): void {
    this.#output += text;
    const end = END_MARKER_ERROR.exec(this.#output);
    if (end === null) return;
    this.#hasResponded = true;
    this.#settle("completed", this.#output.slice(0, end.index));
  }

  #onExit(): void {
    this.#hasEnded = true;
    this.#settle("exited", this.#output);
  }

  #settle(kind: SessionResult["kind"], output: string): void {
    const settle = this.#resolve;
    this.#resolve = undefined;
    this.#output = "";
    settle?.({ kind, errorOutput: output.trim() });
  }
}

/** A child's pipes are sockets, which their types do not declare. */
export function handleOf(pipe: Writable | Readable): { ref(): void; unref(): void } {
  return pipe as unknown as { ref(): void; unref(): void };
}
