/** Commands in the containers of helpers and tasks, and what their failures say. */
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { maskVariables } from "../../shared/model/mask-variables.js";
import { printable } from "../../shared/printable-text.js";
import { containerValuesToMask } from "../../shared/secrets-to-mask.js";
import {
  execInTask,
  type ExecOptions,
  type ExecRequest,
  type ExecResult,
  type TaskContainer,
} from "../node-access/tunnels/task-exec.js";
import type { Work } from "./work.js";

/** A list of some 50,000 snapshots. */
const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;
const CAUSE_LENGTH_MAX = 400;
/** More than is shown, so that a password at the start of the cause is still whole when it is masked. */
const MASKED_LENGTH_MAX = 4_096;

export interface HelperCommand extends ExecRequest {
  /** What messages call it. */
  readonly title: string;
  /** These are removed from its error output, which viewers and chats get. */
  readonly credentials?: readonly string[];
  /** From `valuesToMask`, for a command in the task of a user. No failure quotes their values. */
  readonly variables?: readonly string[];
  /** `run` reports this line as soon as it arrives, and leaves it out of the output. */
  readonly awaitedLine?: AwaitedLine;
}

/** A line by which a command says how far it is. */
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

  addOutput(output: string, command: HelperCommand): void {
    this.output = output;
    if (!this.#hasCause) this.message += causeOf(masked(output.slice(-MASKED_LENGTH_MAX), command));
  }
}

function masked(output: string, { credentials = [], variables }: HelperCommand): string {
  const text = credentials.reduce((rest, credential) => rest.replaceAll(credential, "***"), output);
  return variables === undefined ? text : maskVariables(text, variables);
}

function causeOf(errors: string): string {
  const text = printable(errors.trim().replaceAll(/\s*\n\s*/g, "; "));
  if (text === "") return "";
  return `: ${text.length > CAUSE_LENGTH_MAX ? `…${text.slice(-CAUSE_LENGTH_MAX)}` : text}`;
}

/** The command's output. @throws CommandFailedError after the output, unless its status is 0 */
export async function* stream(
  options: ExecOptions,
  container: TaskContainer,
  command: HelperCommand,
): AsyncGenerator<Uint8Array, void> {
  const result: ExecResult = { errors: "" };
  const errors = (): string => masked(result.errors, command);
  try {
    yield* execInTask(options, container, command, result);
  } catch (cause) {
    if (!options.signal.aborted || result.errors === "") throw cause;
    // A command that runs out of time has often said what it waits for.
    throw new FailedPreconditionError((cause as Error).message + causeOf(errors()), { cause });
  }
  if (result.exitCode !== 0)
    throw new CommandFailedError(command.title, { ...result, errors: errors() });
}

/** @returns the end of the command's output @throws CommandFailedError */
export async function run(
  options: ExecOptions,
  container: TaskContainer,
  command: HelperCommand,
): Promise<string> {
  const { awaitedLine } = command;
  const chunks: Uint8Array[] = [];
  const output = (): string => {
    const text = Buffer.concat(chunks).toString();
    return awaitedLine === undefined ? text : text.replace(awaitedLine.pattern, "");
  };
  let bytes = 0;
  try {
    for await (const chunk of stream(options, container, command)) {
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

/** The secrets and variables of a user's task, and the passwords in a command that runs there. */
export function valuesToMask(
  { store }: { readonly store: Pick<Work["store"], "committed"> },
  { ContainerSpec }: TaskSpec,
  command: string,
): string[] {
  return containerValuesToMask(store.committed, ContainerSpec, [command]);
}
