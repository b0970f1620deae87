/** Runs programs in a few shells that stay open, see `ShellSession`. */
import { NO_STATUS, type ProgramOutcome, ShellSession } from "./shell-session.js";

/** This many programs may run at a time: most of their time they wait for the kernel. */
export const SHELLS_MAX = 16;
/** These programs take milliseconds; the limit keeps a hanging one from blocking the rest. */
const PROGRAM_LIMIT_MS = 20_000;

export class ProgramRunner {
  readonly #env: NodeJS.ProcessEnv;
  readonly #limitMs: number;
  readonly #idle: ShellSession[] = [];
  readonly #waiting: (() => void)[] = [];
  #busy = 0;

  constructor(env: NodeJS.ProcessEnv, limitMs: number = PROGRAM_LIMIT_MS) {
    this.#env = env;
    this.#limitMs = limitMs;
  }

  /** @returns status 127 if the program is not installed */
  async run(argv: readonly string[], input: string): Promise<ProgramOutcome> {
    while (this.#busy >= SHELLS_MAX)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#busy += 1;
    try {
      return await this.#runInShell(argv, input);
    } finally {
      this.#busy -= 1;
      this.#waiting.shift()?.();
    }
  }

  async #runInShell(argv: readonly string[], input: string): Promise<ProgramOutcome> {
    let shell: ShellSession;
    try {
      shell = this.#openShell();
    } catch (error) {
      // `spawn` throws some errors, such as a lack of memory, instead of emitting them.
      return { status: NO_STATUS, stdout: "", stderr: (error as Error).message };
    }
    try {
      return await shell.run(argv, input, this.#limitMs);
    } finally {
      this.#idle.push(shell);
    }
  }

  #openShell(): ShellSession {
    for (let shell = this.#idle.pop(); shell !== undefined; shell = this.#idle.pop())
      if (!shell.hasEnded) return shell;
    return new ShellSession(this.#env);
  }
}
