/**
 * Prints the progress of builds and pushes: one line for each, and the log only after a failure or
 * on request.
 */
import { stripVTControlCharacters } from "node:util";

import type { ProgressRow } from "../../../shared/rollout/core/rows.js";
import { type CommandContext, printLine } from "../../context.js";
import { createDisplay, NO_DISPLAY, type ProgressDisplay } from "../../output/progress/display.js";

/** Only the end of a log is kept, because the cause of a failure is there. */
const LOG_LINES_MAX = 1_000;

export interface OutputOptions {
  readonly isQuiet: boolean;
  readonly showsLog: boolean;
}

type Streams = Pick<CommandContext, "stderr" | "stdout">;

export class BuildProgress {
  readonly #streams: Streams;
  readonly #showsLog: boolean;
  /** Redraws the lines in a terminal. It is undefined if each line is printed only once. */
  readonly #display: ProgressDisplay | undefined;
  readonly #rows = new Map<string, ProgressRow>();
  #failedLog: readonly string[] | undefined;

  constructor(streams: Streams, { isQuiet, showsLog }: OutputOptions) {
    this.#streams = streams;
    this.#showsLog = showsLog;
    const isLive = streams.stdout.isTerminal && !isQuiet && !showsLog;
    this.#display = isLive ? createDisplay(streams.stdout) : undefined;
  }

  /** @param prefix begins each line of a log that is shown while other builds run */
  async build(
    heading: string,
    prefix: string,
    run: (onLine: (line: string) => void) => Promise<void>,
  ): Promise<void> {
    const log: string[] = [];
    const onLine = (written: string): void => {
      // The last output of a cancelled build would otherwise follow the error of the failed build.
      if (this.#failedLog !== undefined) return;
      const line = stripVTControlCharacters(written);
      if (this.#showsLog) printLine(this.#streams.stderr, prefix + line);
      else log.push(line);
      if (log.length > LOG_LINES_MAX) log.splice(0, 2, "(--build-log shows the earlier lines)");
      if (line.trim() !== "") this.#update(heading, line.trim());
    };
    this.#begin(heading);
    try {
      await run(onLine);
      this.#update(heading, "done");
    } catch (error) {
      this.#update(heading, this.#failedLog === undefined ? "failed" : "cancelled");
      this.#failedLog ??= log;
      throw error;
    }
  }

  /** Call it when all builds have ended, because a redrawn line would overwrite the log. */
  printFailedLog(): void {
    for (const line of this.#failedLog ?? []) printLine(this.#streams.stderr, line);
  }

  async push<T>(heading: string, run: (layers: ProgressDisplay) => Promise<T>): Promise<T> {
    this.#begin(heading);
    const show = (layers: readonly ProgressRow[]): void => {
      const active = layers.find(({ done }) => done !== undefined && done.steps < done.of);
      if (active !== undefined) this.#update(heading, `${active.id} ${active.text}`);
    };
    const result = await run(
      this.#showsLog ? createDisplay(this.#streams.stdout) : { ...NO_DISPLAY, show },
    );
    this.#update(heading, "done");
    return result;
  }

  #begin(heading: string): void {
    if (this.#display === undefined) printLine(this.#streams.stdout, heading);
    else this.#update(heading, "starting");
  }

  #update(heading: string, text: string): void {
    this.#rows.set(heading, { id: heading, text });
    this.#display?.show([...this.#rows.values()]);
  }
}
