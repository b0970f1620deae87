/**
 * The dependencies of a command: terminal, environment, files, clock and API client. Tests provide
 * their own.
 */
import type { Readable } from "node:stream";

import type { Clock } from "../shared/ports/clock.js";
import type { Client } from "./daemon/client.js";
import type { DaemonChoice } from "./daemon/contexts.js";
import type { Environment } from "./daemon/endpoint.js";
import { OutputClosedError } from "./errors.js";

export interface OutputStream {
  /** Bytes, such as those of a task's log, are written unchanged. */
  write(text: string | Uint8Array): void;
  /** Resolves once the reader has taken most of what was written. @throws OutputClosedError */
  drained(): Promise<void>;
  readonly isTerminal: boolean;
  /** Width in characters; only valid if `isTerminal`. */
  readonly columns: number;
}

export const NO_OUTPUT: OutputStream = {
  write: () => undefined,
  drained: () => Promise.resolve(),
  isTerminal: false,
  columns: 0,
};

export interface WindowSize {
  readonly rows: number;
  readonly columns: number;
}

/** Standard input as a stream, for commands that run while the user types. */
export interface InputStream {
  readonly isTerminal: boolean;
  /** The stream itself; only use it in commands that read input. */
  open(): Readable;
  /**
   * Passes every key on at once, Ctrl-C included, and echoes none.
   * @returns a function that restores the terminal
   */
  startRawMode(): () => void;
  /** The size of the terminal on standard output; undefined without one. */
  windowSize(): WindowSize | undefined;
  /** @returns a function that removes the listener */
  onResize(listener: () => void): () => void;
}

export interface CommandContext {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  /**
   * Asks for a line. With `hidden`, the terminal does not show what is typed.
   * @throws UsageError without a terminal, and the signal's reason after Ctrl-C
   */
  readonly ask: (question: string, echo: "shown" | "hidden") => Promise<string>;
  readonly input: InputStream;
  readonly env: Environment;
  /** Looks up the home directory of the user's account. It throws if the system has no such account. */
  readonly accountHome?: (() => string) | undefined;
  readonly clock: Clock;
  /** Connects at the first request. */
  readonly client: Client;
  /** The flags before the command that choose the daemon. */
  readonly choice: DaemonChoice;
  /** Aborted by Ctrl-C. */
  readonly interrupted: AbortSignal;
  /** The bytes of a file. @throws BadValueError */
  readFile(path: string): Uint8Array;
  /**
   * All bytes of standard input.
   * @throws UsageError if they are too many, and the signal's reason after Ctrl-C
   */
  readInput(): Promise<Uint8Array>;
  /**
   * Reads a text file in any encoding that `shared/text-file.ts` knows.
   * @throws BadValueError if it cannot be read, InvalidArgumentError if it cannot be decoded
   */
  readText(path: string): string;
}

/** Waits like `drained`, for output of which a reader may want only the beginning, such as a log. */
export async function isStillRead(stream: OutputStream): Promise<boolean> {
  try {
    await stream.drained();
    return true;
  } catch (error) {
    if (error instanceof OutputClosedError) return false;
    throw error;
  }
}

export function printLine(stream: OutputStream, line: string): void {
  stream.write(`${line}\n`);
}
