/**
 * A shell that stays open and runs programs, one after the other. A fork takes longer the larger a
 * process is, 5 to 10 ms for `skepd`, and slows it down afterwards, because it copies each page that it
 * writes to. A shell forks in a fraction of a millisecond.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import type { Readable, Writable } from "node:stream";

import { shellWord } from "../../../shared/core/shell-word.js";
import { handleOf } from "./process-session.js";

export interface ProgramOutcome {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** This stands for a missing exit status: the program was killed, or the shell ended. */
export const NO_STATUS = 128;

type Output = Record<"stdout" | "stderr", string>;

export class ShellSession {
  readonly #shell: ChildProcessByStdio<Writable, Readable, Readable>;
  /** Follows the output of each program, on both outputs. No program knows it. */
  readonly #marker = randomBytes(16).toString("hex");
  #output: Output = { stdout: "", stderr: "" };
  #resolve: ((outcome: ProgramOutcome) => void) | undefined;
  #hasEnded = false;

  constructor(env: NodeJS.ProcessEnv) {
    // A group of its own, which can be killed with the program that it runs.
    this.#shell = spawn("sh", [], { env, stdio: ["pipe", "pipe", "pipe"], detached: true });
    // This comes first, because the next lines throw if no descriptors were left for the pipes.
    this.#shell.on("error", ({ message }) => this.#end(message));
    for (const name of ["stdout", "stderr"] as const)
      this.#shell[name].setEncoding("utf8").on("data", (text: string) => {
        this.#output[name] += text;
        this.#settleIfComplete();
      });
    this.#shell.stdin.on("error", () => undefined); // it has ended, which is reported below
    this.#shell.on("close", () => this.#end(""));
    this.#shell.unref();
    this.#keepRunning("unref");
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** One program at a time. */
  async run(argv: readonly string[], input: string, limitMs: number): Promise<ProgramOutcome> {
    const limit = AbortSignal.timeout(limitMs);
    const kill = (): void => this.#kill();
    limit.addEventListener("abort", kill);
    this.#keepRunning("ref");
    try {
      return await new Promise((resolve) => {
        this.#resolve = resolve;
        if (this.#hasEnded) this.#end("");
        else this.#shell.stdin.write(this.#scriptOf(argv, input));
      });
    } finally {
      limit.removeEventListener("abort", kill);
      this.#keepRunning("unref");
    }
  }

  #scriptOf(argv: readonly string[], input: string): string {
    const command = argv.map(shellWord).join(" ");
    // A here-document would not do: some shells store it in a file, and the input may have keys.
    const run =
      input === "" ? `${command} </dev/null` : `printf %s ${shellWord(input)} | ${command}`;
    return `${run}\nprintf '${this.#marker} %s\\n' $?; printf ${this.#marker} >&2\n`;
  }

  #settleIfComplete(): void {
    const { stderr, stdout } = this.#output;
    const end = stdout.lastIndexOf(this.#marker);
    if (end === -1 || !stdout.endsWith("\n") || !stderr.endsWith(this.#marker)) return;
    this.#settle({
      status: Number(stdout.slice(end + this.#marker.length)),
      stdout: stdout.slice(0, end),
      stderr: stderr.slice(0, -this.#marker.length),
    });
  }

  #end(reason: string): void {
    this.#hasEnded = true;
    const { stderr, stdout } = this.#output;
    this.#settle({ status: NO_STATUS, stdout, stderr: stderr + reason });
  }

  #settle(outcome: ProgramOutcome): void {
    const settle = this.#resolve;
    this.#resolve = undefined;
    this.#output = { stdout: "", stderr: "" };
    settle?.(outcome);
  }

  #kill(): void {
    const { pid } = this.#shell;
    if (pid === undefined || this.#hasEnded) return;
    try {
      process.kill(-pid, "SIGKILL");
    } catch {
      // It has ended.
    }
  }

  /** While the shell runs nothing, neither it nor its pipes keep this process running. */
  #keepRunning(change: "ref" | "unref"): void {
    for (const pipe of [this.#shell.stdin, this.#shell.stdout, this.#shell.stderr])
      handleOf(pipe)[change]();
  }
}
