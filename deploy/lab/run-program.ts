/** Runs system programs. */
import { spawn } from "node:child_process";
import { constants } from "node:os";

import { onAbort } from "../../shared/async/signals.js";
import { sendSignal } from "../provision/processes.mjs";
import { LabError } from "./lab-error.js";

/** `su` without a dash leaves the sbin folders out of root's PATH. */
const SBIN = "/usr/local/sbin:/usr/sbin:/sbin";

export const SYSTEM_PATH = `${process.env["PATH"] ?? "/usr/local/bin:/usr/bin:/bin"}:${SBIN}`;

export interface ProgramResult {
  /** Exit status; 128 plus the signal number if a signal ended the program. */
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Kills the whole process group. */
  readonly signal?: AbortSignal;
}

/**
 * @returns the standard output.
 * @throws LabError with its error output, if the program failed.
 */
export async function runProgram(
  [program, ...args]: readonly [string, ...string[]],
  options: RunOptions = {},
): Promise<string> {
  // Messages are parsed, so they must not be localised.
  const env = { ...options.env, LC_ALL: "C" };
  const { status, stdout, stderr } = await runForResult([program, ...args], { ...options, env });
  if (status === 0) return stdout;
  throw new LabError(`${program} failed (${status}): ${stderr.trim() || stdout.trim()}`);
}

/** @throws LabError if the program cannot be started, or the signal's reason if it is aborted. */
export function runForResult(
  [program, ...args]: readonly [string, ...string[]],
  { env = {}, cwd, signal }: RunOptions = {},
): Promise<ProgramResult> {
  signal?.throwIfAborted();
  return new Promise((resolve, reject) => {
    // The child has its own session, so that Ctrl-C reaches only this process, which cleans up in order.
    const child = spawn(program, args, {
      detached: true,
      cwd,
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, PATH: SYSTEM_PATH, ...env },
    });
    const output = { stdout: "", stderr: "" };
    for (const name of ["stdout", "stderr"] as const) {
      child[name].setEncoding("utf8").on("data", (text: string) => (output[name] += text));
    }
    const unlisten = onAbort(signal, () => {
      if (child.pid !== undefined) sendSignal(-child.pid, "SIGKILL"); // the whole process group
    });
    child.on("error", (cause) => {
      reject(new LabError(`${program} cannot be run: ${cause.message}`, { cause }));
    });
    child.on("close", (code, killedBy) => {
      unlisten();
      if (signal?.aborted === true) reject(signal.reason as Error);
      else resolve({ status: code ?? exitStatusOf(killedBy), ...output });
    });
  });
}

export interface LaunchOptions {
  /** File descriptor for all output. */
  readonly log: number;
  readonly path: string;
  readonly signal: AbortSignal;
}

/**
 * Runs a program that starts a daemon, without the user's environment.
 * @returns the output on descriptor 3, complete once every process has closed it.
 * @throws LabError if it failed; its output is in the log.
 */
export function launchDaemon(
  [program, ...args]: readonly [string, ...string[]],
  { log, path, signal }: LaunchOptions,
): Promise<string> {
  signal.throwIfAborted();
  const child = spawn(program, args, {
    detached: true,
    stdio: ["ignore", log, log, "pipe"],
    env: { PATH: path, HOME: "/root", LANG: "C.UTF-8" },
    cwd: "/",
  });
  let output = "";
  child.stdio[3]?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      if (code === 0) resolve(output);
      else reject(new LabError(`${args.at(-1) ?? program} could not be started: see its log`));
    });
  });
}

/** 128 plus the signal number, as shells report it. */
export function exitStatusOf(signal: NodeJS.Signals | null): number {
  return 128 + (signal === null ? 0 : constants.signals[signal]);
}
