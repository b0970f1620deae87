/** Runs the CLI inside the test process, against the API at a socket. */
import { type Duplex, Readable } from "node:stream";

import type { OutputStream } from "../../cli/context.js";
import { BadValueError, UsageError } from "../../cli/errors.js";
import { runProgram } from "../../cli/program.js";
import type { Clock } from "../../shared/ports/clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";

export interface SkepRun {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface SkepOptions {
  readonly socketPath: string;
  readonly env?: Readonly<Record<string, string>>;
  /** What the user types, by question. */
  readonly answers?: Readonly<Record<string, string>>;
  readonly clock?: Clock;
  /** Width of the terminal on stdout; undefined for no terminal. */
  readonly columns?: number;
  /** File contents by path; a string is saved as UTF-8. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  /** Standard input. */
  readonly input?: string | Uint8Array;
  /** In place of `input` and the captured standard output. */
  readonly stdio?: Duplex;
  readonly interrupted?: AbortSignal;
  readonly accountHome?: (() => string) | undefined;
}

const COLUMNS_WITHOUT_TERMINAL = 80;

/** Collects the written text. */
export class CapturedStream implements OutputStream {
  text = "";
  readonly isTerminal: boolean;
  readonly columns: number;

  constructor(columns?: number) {
    this.isTerminal = columns !== undefined;
    this.columns = columns ?? COLUMNS_WITHOUT_TERMINAL;
  }

  drained(): Promise<void> {
    return Promise.resolve();
  }

  write(text: string | Uint8Array): void {
    this.text += typeof text === "string" ? text : Buffer.from(text).toString();
  }
}

export async function runSkep(args: readonly string[], options: SkepOptions): Promise<SkepRun> {
  const stdout = new CapturedStream(options.columns);
  const { stdio } = options;
  if (stdio !== undefined) stdout.write = (text) => void stdio.write(text);
  const stderr = new CapturedStream();
  const status = await runProgram(args, {
    stdout,
    stderr,
    ask: (question, echo) => {
      const answer = options.answers?.[`${question} (${echo})`];
      if (answer === undefined) throw new UsageError(`nobody answers "${question}" (${echo})`);
      return Promise.resolve(answer);
    },
    input: {
      isTerminal: options.answers !== undefined,
      open: () => stdio ?? Readable.from([Buffer.from(options.input ?? "")]),
      startRawMode: () => () => undefined,
      windowSize: () => undefined,
      onResize: () => () => undefined,
    },
    env: { SKEP_HOST: `unix://${options.socketPath}`, ...options.env },
    accountHome: options.accountHome,
    clock: options.clock ?? systemClock,
    interrupted: options.interrupted ?? new AbortController().signal,
    readFile: (path) => {
      const contents = options.files?.[path];
      if (contents === undefined) throw new BadValueError(`cannot read ${path}: no such file`);
      return typeof contents === "string" ? Buffer.from(contents) : contents;
    },
    readInput: () => Promise.resolve(Buffer.from(options.input ?? "")),
  });
  return { status, stdout: stdout.text, stderr: stderr.text };
}
