/** Runs the programs of the user's machine that builds need: `docker` and `git`. */
import { execFile, spawn, type StdioOptions } from "node:child_process";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";

const STDERR_FD = 2;

export type Caller = Pick<CommandContext, "env" | "interrupted">;
type Words = readonly [program: string, ...args: string[]];

/** @returns the program's output, or undefined if the program is missing or fails */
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

interface RunOptions {
  /** Names the work in an error. */
  readonly what: string;
  readonly input?: string | AsyncIterable<Buffer> | undefined;
  /** Receives the program's standard output. If it throws, the program is ended. */
  readonly onOutput?: (chunk: Buffer) => void;
  /**
   * Receives the program's messages. Without it, the program writes to the user's standard error,
   * and can draw its own progress.
   */
  readonly onLine?: (line: string) => void;
}

/** @throws FailedPreconditionError */
export function runProgram(
  { env, interrupted: signal }: Caller,
  [program, ...args]: Words,
  { input, onLine, onOutput, what }: RunOptions,
): Promise<void> {
  const messages = onLine ? "pipe" : STDERR_FD;
  const stdio: StdioOptions = ["pipe", onOutput ? "pipe" : messages, messages];
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void =>
      reject(
        signal.aborted
          ? (signal.reason as Error)
          : new FailedPreconditionError(`${what} has failed: ${reason}`),
      );
    const child = spawn(program, args, { env: { ...env }, signal, stdio });
    const abandon = (error: Error): void => {
      child.kill();
      child.stdout?.destroy();
      reject(error);
    };
    // The program must not take a part of its input for all of it.
    const source = Readable.from(input ?? [], { objectMode: false }).on("error", abandon);
    if (onOutput)
      child.stdout?.on("data", (chunk: Buffer) => {
        try {
          onOutput(chunk);
        } catch (error) {
          abandon(error as Error);
        }
      });
    for (const output of onOutput ? [child.stderr] : [child.stdout, child.stderr])
      if (onLine && output) createInterface(output).on("line", onLine);
    child.stdin?.on("error", () => source.destroy()); // The exit status reports the cause.
    if (child.stdin !== null) source.pipe(child.stdin);
    child.on("error", ({ message }) => fail(message));
    child.on("close", (status, ended) =>
      status === 0 ? resolve() : fail(`${program} has ended with ${String(status ?? ended)}`),
    );
  });
}

export interface LocalImage {
  /**
   * The digest of the image's configuration, or of its manifest with the containerd image store.
   */
  readonly id: string;
  /** Absent for an image of the containerd image store that BuildKit has not built. */
  readonly configDigest: string | undefined;
  /** The digests of its layers without compression. */
  readonly diffIds: readonly string[];
}

/** @returns undefined if the user's Docker does not have it */
export async function inspectImage(caller: Caller, image: string): Promise<LocalImage | undefined> {
  const text = await askProgram(caller, ["docker", "image", "inspect", "--", image]);
  const [found] = JSON.parse(text || "[]") as readonly {
    readonly Id: string;
    readonly Descriptor?: { readonly annotations?: Readonly<Record<string, string>> };
    readonly RootFS?: { readonly Layers?: readonly string[] };
  }[];
  if (found === undefined) return undefined;
  const { Descriptor, Id: id, RootFS } = found;
  const configDigest = Descriptor ? Descriptor.annotations?.["config.digest"] : id;
  return { id, configDigest, diffIds: RootFS?.Layers ?? [] };
}
