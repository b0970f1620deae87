/** The operator's command line. It runs on a laptop, and reaches the hosts over SSH. */
import { appendFileSync } from "node:fs";

import type { Argv } from "../../../deploy/lab/host-command.js";
import { onAbort } from "../../../shared/async/signals.js";
import { commandLine, type CommandResult } from "../../setup/command-line.js";
import type { Evidence } from "../evidence.js";
import { STUCK_MS } from "../limits.js";
import { clockOf, secondsOf } from "../timeline.js";

export interface Laptop {
  readonly skep: Argv;
  readonly environment: NodeJS.ProcessEnv;
  /** This file gets each command with its whole output. */
  readonly transcript: string;
}

export interface Command {
  readonly words: readonly string[];
  readonly variables?: NodeJS.ProcessEnv;
  readonly input?: string;
  /** The timeline shows the command only if it fails. */
  readonly isQuiet?: boolean;
}

/** The timeline shows this much of the errors of a command. */
const SHOWN_LINES = 4;

export class Operator {
  readonly #laptop: Laptop;
  readonly #evidence: Evidence;
  readonly #signal: AbortSignal;
  #killsAfterMs: number | undefined;

  constructor(laptop: Laptop, evidence: Evidence, signal: AbortSignal) {
    this.#laptop = laptop;
    this.#evidence = evidence;
    this.#signal = signal;
  }

  killNextCommandAfter(delayMs: number): void {
    this.#killsAfterMs = delayMs;
  }

  /** The code of a killed command is null. */
  async run({ input = "", isQuiet = false, variables, words }: Command): Promise<CommandResult> {
    this.#signal.throwIfAborted();
    const { environment, skep, transcript } = this.#laptop;
    const line = lineOf(words);
    const startedMs = Date.now();
    if (!isQuiet) this.#evidence.note("command", line);
    const running = commandLine(skep, { ...environment, ...variables }).start(words);
    running.send(input);
    running.endInput();
    const killsAfterMs = isQuiet ? undefined : this.#killsAfterMs;
    if (!isQuiet) this.#killsAfterMs = undefined;
    let timer = setTimeout(() => killIfDue(), killsAfterMs ?? STUCK_MS);
    const killIfDue = (): void => {
      const leftMs = killsAfterMs === undefined ? this.#evidence.untilStuckMs(startedMs) : 0;
      if (leftMs > 0) {
        timer = setTimeout(killIfDue, leftMs);
        return;
      }
      if (killsAfterMs === undefined) this.#evidence.wrongResults.push(`\`${line}\` was stuck`);
      running.kill("SIGKILL");
    };
    const unlisten = onAbort(this.#signal, () => running.kill("SIGKILL"));
    const result = await running.finished.finally(() => {
      clearTimeout(timer);
      unlisten();
    });
    const { code, stderr, stdout } = result;
    const end = `${code === null ? "killed" : `exit ${code}`} after ${secondsOf(Date.now() - startedMs)}`;
    const output = isQuiet ? stderr : stdout + stderr;
    appendFileSync(transcript, `${clockOf(startedMs)} $ ${line}\n${output}[${end}]\n\n`);
    const errors = code === 0 ? [] : stderr.split("\n").filter(Boolean).slice(-SHOWN_LINES);
    if (!isQuiet || errors.length > 0)
      this.#evidence.note("command", [`${line}: ${end}`, ...errors].join("\n"));
    return result;
  }

  /** For the set-up, in which nothing may fail. */
  async output(command: Command): Promise<string> {
    const { code, stderr, stdout } = await this.run(command);
    if (code !== 0) throw new Error(`\`${lineOf(command.words)}\` has failed: ${stderr}`);
    return stdout;
  }
}

/** Files appear without their directories. */
export function lineOf(words: readonly string[]): string {
  return ["skep", ...words.map((word) => word.replace(/(^|=)\/\S*\//, "$1"))].join(" ");
}
