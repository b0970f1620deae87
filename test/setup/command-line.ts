/** Runs command line programs in tests: to completion, in the background, or in a terminal. */
import { spawn } from "node:child_process";
import type { Readable } from "node:stream";

export interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A running command, with access to its input and output. */
export interface RunningCommand {
  readonly finished: Promise<CommandResult>;
  send(text: string): void;
  endInput(): void;
  /** Resolves when stdout matches `pattern`; rejects if the command ends before. */
  waitForOutput(pattern: RegExp): Promise<RegExpExecArray>;
  kill(signal: NodeJS.Signals): void;
}

/** A program with fixed leading arguments and environment. */
export interface CommandLine {
  /** @param input for stdin; empty by default */
  run(args: readonly string[], input?: string | Buffer): Promise<CommandResult>;
  /** As `run`, but resolves to stdout, and rejects if the exit code is not 0. */
  output(args: readonly string[]): Promise<string>;
  start(args: readonly string[]): RunningCommand;
  /** Starts the command in a pseudo-terminal. */
  startInTerminal(args: readonly string[]): RunningCommand;
}

/**
 * Terminals created by `script` have no width, and docker only draws progress bars from 110
 * columns.
 */
const TERMINAL_COLUMNS = 160;

/** @param program path and leading arguments */
export function commandLine(
  program: readonly [string, ...string[]],
  env: NodeJS.ProcessEnv,
): CommandLine {
  const [path, ...first] = program;
  const start = (args: readonly string[]): RunningCommand => follow(path, [...first, ...args], env);
  const run = (args: readonly string[], input?: string | Buffer): Promise<CommandResult> =>
    follow(path, [...first, ...args], env, input ?? "").finished;
  const startInTerminal = (args: readonly string[]): RunningCommand => {
    const line = [...program, ...args].map(quoted).join(" ");
    return follow(
      "script",
      ["-qec", `stty cols ${TERMINAL_COLUMNS}; exec ${line}`, "/dev/null"],
      env,
    );
  };
  return {
    run,
    start,
    startInTerminal,
    output: async (args) => {
      const { code, stdout, stderr } = await run(args);
      if (code !== 0) throw new Error(`${args.join(" ")}: exit ${String(code)}: ${stderr}`);
      return stdout.trim();
    },
  };
}

function follow(
  path: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  input?: string | Buffer,
): RunningCommand {
  const child = spawn(path, args, { env, stdio: ["pipe", "pipe", "pipe"] });
  child.stdin.on("error", () => undefined); // the command may end before it has read its input
  if (input !== undefined) child.stdin.end(input);
  const output = { stdout: "", stderr: "" };
  const waiting = new Set<() => void>();
  const collect = (stream: Readable, name: "stdout" | "stderr"): void => {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output[name] += text;
      for (const check of waiting) check();
    });
  };
  collect(child.stdout, "stdout");
  collect(child.stderr, "stderr");
  let ended = false;
  const finished = new Promise<CommandResult>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      ended = true;
      for (const check of waiting) check();
      resolve({ code, ...output });
    });
  });
  return {
    finished,
    send: (text) => child.stdin.write(text),
    endInput: () => child.stdin.end(),
    kill: (signal) => child.kill(signal),
    waitForOutput: (pattern) =>
      new Promise((resolve, reject) => {
        const check = (): void => {
          const match = pattern.exec(output.stdout);
          if (match !== null) resolve(match);
          else if (ended)
            reject(new Error(`ended without ${String(pattern)}: ${JSON.stringify(output)}`));
          else return;
          waiting.delete(check);
        };
        waiting.add(check);
        check();
      }),
  };
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
