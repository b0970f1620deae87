#!/usr/bin/env node
/**
 * Entry point of `skep`: runs the program with this process's terminal, environment and signals.
 */
import { once, setMaxListeners } from "node:events";
import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { addAbortSignal } from "node:stream";
import { isatty } from "node:tty";

import { allowDistantHosts } from "../shared/connect-attempts.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { askAtTerminal } from "./ask.js";
import type { OutputStream, WindowSize } from "./context.js";
import { BadValueError, EXIT_FAILED, OutputClosedError, UsageError } from "./errors.js";
import { runProgram } from "./program.js";

const COLUMNS_WITHOUT_TERMINAL = 80;

/**
 * This is twice the size of the largest config, so that the daemon's clearer message about a large
 * config comes first.
 */
const INPUT_BYTES_MAX = 2 * 1000 * 1024;

/** `process.stdin.fd` is not used, because creating that stream makes blocking reads fail. */
const STDIN_FD = 0;

/** Each request listens until its connection is idle again, and a deployment sends many at once. */
const LISTENERS_MAX = 100;

allowDistantHosts();

const interruption = new AbortController();
setMaxListeners(LISTENERS_MAX, interruption.signal);

process.once("SIGINT", () => {
  // The handler runs only once, so a second Ctrl-C terminates the process immediately.
  interruption.abort(new Error("interrupted"));
});

/** A command has this long to cancel its operation after SIGTERM, as when a CI job is stopped. */
const TERMINATION_LIMIT_MS = 5_000;

process.once("SIGTERM", () => {
  interruption.abort(new Error("terminated"));
  // The parent process still sees that the signal has ended this process.
  const terminate = (): void => void process.kill(process.pid, "SIGTERM");
  process.once("exit", terminate);
  setTimeout(terminate, TERMINATION_LIMIT_MS).unref();
});

// Node exits once nothing is left to wait for, also if a promise is still pending.
process.exitCode = EXIT_FAILED;
process.once("beforeExit", reportUnfinished);

void runProgram(process.argv.slice(2), {
  stdout: outputOf(process.stdout),
  stderr: outputOf(process.stderr),
  ask: askAtTerminal(interruption.signal),
  input: {
    isTerminal: isatty(STDIN_FD),
    open: () => process.stdin,
    startRawMode,
    windowSize,
    onResize: (listener) => {
      process.stdout.on("resize", listener);
      return () => void process.stdout.off("resize", listener);
    },
  },
  env: process.env,
  accountHome: () => userInfo().homedir,
  clock: systemClock,
  interrupted: interruption.signal,
  readFile,
  readInput,
}).then((status) => {
  process.off("beforeExit", reportUnfinished);
  process.exitCode = status;
});

function reportUnfinished(): void {
  process.stderr.write(
    "skep has ended before the command was complete, which is a bug: check the current state, then retry\n",
  );
}

/** A command outlives the reader of its pipe (`skep deploy | head -1`), so no change is left half done. */
function outputOf(stream: NodeJS.WriteStream): OutputStream {
  let isClosed = false;
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE" && error.code !== "ECONNRESET") throw error;
    isClosed = true;
  });
  return {
    write: (text) => {
      if (!isClosed) stream.write(text);
    },
    drained: async () => {
      // A write that has failed reports it in a later turn.
      if (!isClosed && (stream.writableNeedDrain || stream.errored !== null))
        await once(stream, "drain").catch(() => undefined);
      if (isClosed) throw new OutputClosedError();
    },
    isTerminal: stream.isTTY,
    get columns() {
      return stream.isTTY ? stream.columns : COLUMNS_WITHOUT_TERMINAL;
    },
  };
}

function startRawMode(): () => void {
  process.stdin.setRawMode(true);
  return () => {
    process.stdin.setRawMode(false);
    process.stdin.pause();
  };
}

function windowSize(): WindowSize | undefined {
  const { columns, isTTY, rows } = process.stdout;
  return isTTY ? { columns, rows } : undefined;
}

/** `-` is the standard input. */
function readFile(path: string): Uint8Array {
  try {
    return readFileSync(path === "-" ? STDIN_FD : path);
  } catch (cause) {
    throw new BadValueError(`cannot read ${path}: ${(cause as Error).message}`, { cause });
  }
}

async function readInput(): Promise<Uint8Array> {
  const { signal } = interruption;
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of addAbortSignal(signal, process.stdin) as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      size += chunk.length;
      if (size > INPUT_BYTES_MAX)
        throw new UsageError(`error reading from STDIN: more than ${INPUT_BYTES_MAX} bytes`);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
  return Buffer.concat(chunks);
}
