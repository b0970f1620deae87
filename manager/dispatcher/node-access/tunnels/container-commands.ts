/** Runs commands in the containers of tasks, and turns a failure into an error that quotes no credentials. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { maskVariables } from "../../../../shared/model/mask-variables.js";
import { printable } from "../../../../shared/printable-text.js";
import type { TaskContainer } from "../../../orchestration/own-services/core/helper-state.js";
import { execInTask, type ExecOptions, type ExecRequest, type ExecResult } from "./task-exec.js";

/** The longest output is restic's list of snapshots, and this has room for some 50,000 of them. */
const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;
const CAUSE_LENGTH_MAX = 400;
/** More is masked than is shown, so that a password at the start of the cause is still whole when it is masked. */
const MASKED_LENGTH_MAX = 4_096;

export interface ContainerCommand extends ExecRequest {
  /** The name of the command in messages, such as `the dump`. */
  readonly title: string;
  /** These values are masked in the error output, which viewers and chats can read. */
  readonly credentials?: readonly string[];
  /** The variables and secrets of a user's task, as `NAME=VALUE`. No error quotes their values. */
  readonly variables?: readonly string[];
  /** `runCommand` reports this line as soon as it arrives, and leaves it out of the output. */
  readonly awaitedLine?: AwaitedLine;
}

/** A line of output by which a command reports its progress. */
export class AwaitedLine {
  /** It stays pending if the command prints no such line. */
  readonly found: Promise<string>;
  readonly pattern: RegExp;
  #resolve: ((line: string) => void) | undefined;
  #output = "";

  /** @param pattern includes the end of the line */
  constructor(pattern: RegExp) {
    this.pattern = pattern;
    this.found = new Promise((resolve) => (this.#resolve = resolve));
  }

  read(chunk: Uint8Array): void {
    if (this.#resolve === undefined) return;
    this.#output += Buffer.from(chunk).toString();
    const [line] = this.pattern.exec(this.#output) ?? [];
    if (line === undefined) return;
    this.#resolve(line.trim());
    this.#resolve = undefined;
  }
}

export class CommandFailedError extends FailedPreconditionError {
  readonly exitCode: number;
  readonly #hasCause: boolean;
  /** The standard output, if it was collected. */
  output = "";

  constructor(title: string, { errors, exitCode = 0 }: ExecResult) {
    super(`${title} failed with status ${exitCode}${causeOf(errors)}`);
    this.exitCode = exitCode;
    this.#hasCause = errors.trim() !== "";
  }

  addOutput(output: string, command: ContainerCommand): void {
    this.output = output;
    if (!this.#hasCause) this.message += causeOf(masked(output.slice(-MASKED_LENGTH_MAX), command));
  }
}

function masked(output: string, { credentials = [], variables }: ContainerCommand): string {
  const text = credentials.reduce((rest, credential) => rest.replaceAll(credential, "***"), output);
  return variables === undefined ? text : maskVariables(text, variables);
}

function causeOf(errors: string): string {
  const text = printable(errors.trim().replaceAll(/\s*\n\s*/g, "; "));
  if (text === "") return "";
  return `: ${text.length > CAUSE_LENGTH_MAX ? `…${text.slice(-CAUSE_LENGTH_MAX)}` : text}`;
}

/**
 * Yields the command's output as it arrives.
 * @throws CommandFailedError after the output, unless the exit status is 0
 */
export async function* streamCommand(
  options: ExecOptions,
  container: TaskContainer,
  command: ContainerCommand,
): AsyncGenerator<Uint8Array, void> {
  const result: ExecResult = { errors: "" };
  const errors = (): string => masked(result.errors, command);
  try {
    yield* execInTask(options, container, command, result);
  } catch (cause) {
    if (!options.signal.aborted || result.errors === "") throw cause;
    // A command that runs out of time has often printed what it is waiting for.
    throw new FailedPreconditionError((cause as Error).message + causeOf(errors()), { cause });
  }
  if (result.exitCode !== 0)
    throw new CommandFailedError(command.title, { ...result, errors: errors() });
}

/** @returns the end of the command's output @throws CommandFailedError */
export async function runCommand(
  options: ExecOptions,
  container: TaskContainer,
  command: ContainerCommand,
): Promise<string> {
  const { awaitedLine } = command;
  const chunks: Uint8Array[] = [];
  const output = (): string => {
    const text = Buffer.concat(chunks).toString();
    return awaitedLine === undefined ? text : text.replace(awaitedLine.pattern, "");
  };
  let bytes = 0;
  try {
    for await (const chunk of streamCommand(options, container, command)) {
      awaitedLine?.read(chunk);
      bytes += chunk.length;
      chunks.push(chunk);
      while (bytes > OUTPUT_BYTES_MAX) bytes -= chunks.shift()?.length ?? 0;
    }
  } catch (error) {
    if (error instanceof CommandFailedError) error.addOutput(output(), command);
    throw error;
  }
  return output();
}
