/** Shows the progress of an operation that the leader carries out, until it has ended. */
import { SECOND_MS } from "../../shared/core/time.js";
import type {
  FollowedOperation,
  LogLine,
  Operation,
  OperationRow,
} from "../../shared/docker-api/operation.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { printable } from "../../shared/printable-text.js";
import type { ProgressRow } from "../../shared/rollout/core/rows.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError, PartialFailureError, UsageError } from "../errors.js";
import { unless } from "../optional-answer.js";
import { humanSize } from "../output/human.js";
import { createDisplay, type ProgressDisplay } from "../output/progress/display.js";

/** After Ctrl-C, the user should wait neither for a silent manager nor for a long step. */
const CANCELLATION_WAIT_MS = 3 * SECOND_MS;

export interface FollowOptions {
  /** What Ctrl-C and SIGTERM do to the operation. The default is `cancel`. */
  readonly onInterrupt?: "cancel" | "detach";
  readonly showsLine?: (line: LogLine) => boolean;
  /** By default, routine rows are shown only in a terminal. */
  readonly showsRow?: (row: OperationRow) => boolean;
  /** If true, a terminal keeps a row whose text changes, and draws the new text below it. */
  readonly keepsRows?: boolean;
  /** Stops following an operation that is still running. */
  readonly until?: (operation: Operation) => boolean;
  /** Replaces the line that says how to go on with an operation that the command has left. */
  readonly advice?: (last: Operation | undefined) => string;
  /** Replaces `readOperation`, to ask other managers or another route. */
  readonly read?: typeof readOperation;
}

/**
 * Prints the log and shows the rows. The caller prints the result.
 * @returns the ended operation, also if it ends soon after Ctrl-C has cancelled it
 * @throws the reason of the interruption, or the error of a request, if the operation goes on
 */
export async function followOperation(
  context: CommandContext,
  id: string,
  options: FollowOptions = {},
): Promise<Operation> {
  const follower = new Follower(context, id, options);
  try {
    return await follower.follow(context.client);
  } catch (error) {
    if (context.interrupted.aborted && options.onInterrupt !== "detach") {
      const ended = await unless("failed", follower.cancel());
      if (ended !== undefined) return ended;
    }
    const isGone =
      error instanceof UsageError ||
      (error instanceof DaemonResponseError && error.code === "not-found");
    if (!isGone) printLine(context.stderr, follower.advice());
    throw error;
  }
}

/** If `after` is a version of the operation, the manager waits a moment for a newer version. */
export function readOperation(
  client: Client,
  id: string,
  after?: string,
): Promise<FollowedOperation> {
  return client.request("GET /skep/v1/operations/:id", { id, query: { after } });
}

/** Prints the result. @throws PartialFailureError if the operation has failed or was cancelled */
export function reportResult({ stdout }: CommandContext, operation: Operation): void {
  if (operation.State !== "succeeded") throw new PartialFailureError([resultOf(operation)]);
  printLine(stdout, resultOf(operation));
}

export function resultOf({ Kind, Message, State, Subject }: Operation): string {
  const outcome = State === "cancelled" ? "was cancelled" : State;
  return printableLines(Message || `The ${Kind} of ${Subject} ${outcome}.`);
}

class Follower {
  readonly #context: CommandContext;
  readonly #id: string;
  readonly #options: FollowOptions;
  readonly #display: ProgressDisplay;
  #last: FollowedOperation | undefined;

  constructor(context: CommandContext, id: string, options: FollowOptions) {
    this.#context = context;
    this.#id = id;
    this.#options = options;
    this.#display = createDisplay(context.stdout);
  }

  async follow(client: Client): Promise<Operation> {
    const { read = readOperation, until } = this.#options;
    for (;;) {
      const operation = await read(client, this.#id, this.#last?.Version);
      this.#printLines(operation.Log.slice(this.#last?.Log.length));
      this.#showRows(operation.Rows);
      this.#last = operation;
      if (operation.State !== "running" || until?.(operation)) return operation;
    }
  }

  /** @throws UnavailableError if the operation has not ended in time */
  async cancel(): Promise<Operation> {
    const limit = new AbortController();
    const timer = this.#context.clock.after(CANCELLATION_WAIT_MS, () =>
      limit.abort(new UnavailableError("the operation has not ended yet")),
    );
    const client = this.#context.client.with({ signal: limit.signal });
    try {
      await client.request("POST /skep/v1/operations/:id/cancel", { id: this.#id });
      return await this.follow(client);
    } finally {
      timer.cancel();
    }
  }

  advice(): string {
    if (this.#options.advice) return this.#options.advice(this.#last);
    const state = this.#last?.IsCancelled ? "stops after its present step" : "goes on";
    return `The operation ${state}. To follow it: skep operation attach ${this.#id}`;
  }

  #printLines(lines: readonly LogLine[]): void {
    const { stderr, stdout } = this.#context;
    const { showsLine = () => true } = this.#options;
    for (const line of lines.filter(showsLine)) {
      // The rows are erased, and drawn again below the new lines.
      this.#display.show([]);
      printLine(line.IsWarning ? stderr : stdout, printableLines(line.Text));
    }
  }

  #showRows(rows: readonly OperationRow[]): void {
    const { isTerminal } = this.#context.stdout;
    const { keepsRows, showsRow = (row) => isTerminal || !row.IsRoutine } = this.#options;
    if (keepsRows && rows[0]?.Text !== this.#last?.Rows[0]?.Text) this.#display.leave();
    this.#display.show(rows.filter(showsRow).map(progressRow));
  }
}

/** Without a terminal, a transfer has one line for each tenth. */
function progressRow({ Name, PlainText, Progress, Text }: OperationRow): ProgressRow {
  const id = printable(Name);
  const text = printable(Text);
  if (!Progress?.TotalBytes) {
    // The size of a snapshot's stream is not known before its end.
    const sent = Progress?.Bytes ? `, ${humanSize(Progress.Bytes)}` : "";
    return { id, text: text + sent, plainText: printable(PlainText ?? Text) };
  }
  const { Bytes, TotalBytes } = Progress;
  const percent = Math.min(100, Math.floor((100 * Bytes) / TotalBytes));
  return {
    id,
    text: `${text}, ${humanSize(Bytes)} of ${humanSize(TotalBytes)} (${percent}%)`,
    plainText: printable(PlainText ?? `${Text}, ${percent - (percent % 10)}%`),
  };
}

function printableLines(text: string): string {
  return text
    .split("\n")
    .map((line) => printable(line))
    .join("\n");
}
