/** A line of progress for each host, and waits that say what they wait for. */
import { SECOND_MS } from "../../shared/core/time.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";
import { createDisplay, type ProgressDisplay } from "../output/progress/display.js";

const POLL_MS = 250;

export interface Wait {
  readonly label: string;
  readonly limitMs: number;
  readonly pollMs?: number;
  /** The host's line shows this word with each reason. */
  readonly step?: string;
}

export class Progress {
  readonly context: CommandContext;
  readonly #rows = new Map<string, string>();
  readonly #display: ProgressDisplay;

  constructor(context: CommandContext) {
    this.context = context;
    this.#display = createDisplay(context.stdout);
  }

  /**
   * @param reasonToWait returns undefined when the wait is over. A ClusterError that it throws
   * counts as a reason.
   * @throws FailedPreconditionError with the last reason, once the time is over
   */
  async waitUntil(
    { label, limitMs, pollMs = POLL_MS, step }: Wait,
    reasonToWait: () => Promise<string | undefined>,
  ): Promise<void> {
    const { clock, interrupted } = this.context;
    const endMs = clock.nowMs() + limitMs;
    for (;;) {
      const reason = await reasonToWait().catch(messageOf);
      if (reason === undefined) return;
      if (clock.nowMs() >= endMs)
        throw new FailedPreconditionError(
          `${label}: gave up after ${limitMs / SECOND_MS} s: ${reason}`,
        );
      if (step !== undefined) this.show(label, `${step}: ${reason.split("\n")[0] ?? ""}`);
      await clock.sleep(pollMs, interrupted);
    }
  }

  show(label: string, text: string): void {
    this.#rows.set(label, text);
    this.#display.show([...this.#rows].map(([id, shown]) => ({ id, text: shown })));
  }

  /** Prints below the lines of progress, which then begin again. */
  print(...lines: readonly string[]): void {
    this.#display.leave();
    this.#rows.clear();
    this.context.stdout.write(lines.map((line) => `${line}\n`).join(""));
  }
}

/** Pass this to `catch` to turn an expected failure into its message. */
export function messageOf(error: unknown): string {
  if (error instanceof ClusterError) return error.message;
  throw error;
}
