/** Runs the programs of the user's machine that builds need: `docker`, `git` and `tar`. */
import { execFile, spawn, type StdioOptions } from "node:child_process";
import { Readable } from "node:stream";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";

type Caller = Pick<CommandContext, "env" | "interrupted">;
type Words = readonly [program: string, ...args: string[]];

/** @returns its output; undefined if it is missing or fails */
export function askProgram(
  { env, interrupted: signal }: Caller,
  [program, ...args]: Words,
): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    const options = { env: { ...env }, signal, maxBuffer: Number.POSITIVE_INFINITY };
    execFile(program, args, options, (error, output) => {
      if (signal.aborted) reject(signal.reason as Error);
      else resolve(error === null ? output.trim() : undefined);
    });
  });
}

/**
 * The program writes to the user's standard error itself, so it can draw its own progress.
 * @param what names the work in an error
 * @throws FailedPreconditionError
 */
export function runProgram(
  { env, interrupted: signal }: Caller,
  [program, ...args]: Words,
  {
    input,
    isQuiet,
    what,
  }: {
    readonly what: string;
    readonly input?: string | AsyncIterable<Buffer> | undefined;
    readonly isQuiet?: boolean;
  },
): Promise<void> {
  const stdio: StdioOptions = ["pipe", isQuiet === true ? "ignore" : 2, 2];
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void =>
      reject(
        signal.aborted
          ? (signal.reason as Error)
          : new FailedPreconditionError(`${what} has failed: ${reason}`),
      );
    const child = spawn(program, args, { env: { ...env }, signal, stdio });
    const source = Readable.from(input ?? [], { objectMode: false }).on("error", (error) => {
      // The program must not take a part of its input for all of it.
      child.kill();
      reject(error);
    });
    child.stdin?.on("error", () => source.destroy()); // the exit status says more
    if (child.stdin !== null) source.pipe(child.stdin);
    child.on("error", ({ message }) => fail(message));
    child.on("close", (status, ended) =>
      status === 0 ? resolve() : fail(`${program} has ended with ${String(status ?? ended)}`),
    );
  });
}
