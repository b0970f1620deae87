/** Connects the user's input, output and terminal to a command in a container. */
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";

import { childController, pause } from "../../shared/async/signals.js";
import { logFrames, MARKED_END_HEADER } from "../../shared/docker-api/stream-frame.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";
import type { Hijacked } from "../daemon/client.js";
import { CommandLostError, CommandStatusError } from "../errors.js";
import type { FlagSet, FlagValues } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";

/** The engine reports the end of a command a moment after the end of its output. */
const STATUS_ATTEMPTS = 20;
const STATUS_DELAY_MS = 50;
const RESIZE_ATTEMPTS = 200;
const RESIZE_DELAY_MS = 50;

/** The options of a client that opens a connection for `connectStreams`. */
export const MARKED_END = { headers: { [MARKED_END_HEADER]: "1" } };

export const TERMINAL_FLAGS = {
  "no-tty": toggle("Give the command no terminal", { short: "T", aliases: ["no-TTY"] }),
  tty: toggle("Give the command a terminal (default: at a terminal)", { short: "t" }),
} satisfies FlagSet;

export function wantsTerminal(
  { input, stdout }: CommandContext,
  flags: FlagValues<typeof TERMINAL_FLAGS>,
): boolean {
  return flags["no-tty"] !== true && (flags.tty ?? (input.isTerminal && stdout.isTerminal));
}

/** Gives the failures of `skep` itself an exit status that differs from the usual ones of commands. */
export async function withOwnStatus(run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    if (!(error instanceof ClusterError) || error instanceof CommandStatusError) throw error;
    throw new CommandLostError(error.message, { cause: error });
  }
}

export interface Streams {
  readonly interactive: boolean;
  readonly tty: boolean;
}

type Resize = (size: { readonly h: number; readonly w: number }) => Promise<unknown>;

/** Resolves at the end of the output. @throws ClusterError, the reason of an interruption */
export async function connectStreams(
  context: CommandContext,
  connection: Hijacked,
  { interactive, resize, tty }: Streams & { readonly resize: Resize },
): Promise<void> {
  const { input, interrupted, stderr, stdout } = context;
  using connected = childController(interrupted);
  const restore =
    tty && interactive && input.isTerminal ? input.startRawMode() : (): void => undefined;
  const sendSize = (): void => {
    if (tty) void resizeTerminal(context, resize, connected.signal);
  };
  const stopResizing = input.onResize(sendSize);
  sendSize();
  const source = interactive ? input.open() : undefined;
  if (source === undefined) connection.end();
  else source.pipe(connection);
  try {
    const received = chunksOf(connection, interrupted);
    const chunks = MARKED_END_HEADER in connection.headers ? untilMarkedEnd(received) : received;
    if (tty)
      for await (const chunk of chunks) {
        stdout.write(chunk);
        await stdout.drained();
      }
    else
      for await (const { stream, text: bytes } of logFrames(chunks, failIncomplete)) {
        const output = stream === "stdout" ? stdout : stderr;
        output.write(bytes);
        await output.drained();
      }
  } finally {
    connected.abort();
    source?.unpipe(connection).pause();
    connection.destroy();
    stopResizing();
    restore();
    await finished(connection).catch(() => undefined);
  }
}

/**
 * A command that ends with unread input breaks the connection, so a broken connection is a failure
 * only if output was lost.
 */
async function* chunksOf(connection: Duplex, interrupted: AbortSignal): AsyncIterable<Buffer> {
  try {
    yield* connection as AsyncIterable<Buffer>;
  } catch (error) {
    interrupted.throwIfAborted();
    if (error instanceof ClusterError) throw lost(`its output is incomplete (${error.message})`);
    if (connection.readableLength > 0) failIncomplete();
  }
}

async function* untilMarkedEnd(received: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  for await (const { text: bytes } of logFrames(received)) {
    if (bytes.length === 0) return;
    yield bytes;
  }
  failIncomplete();
}

function failIncomplete(): never {
  throw lost("its output is incomplete");
}

/**
 * Retries, because the engine refuses a resize before the command has started and after its end.
 */
async function resizeTerminal(
  { clock, input }: CommandContext,
  resize: Resize,
  signal: AbortSignal,
): Promise<void> {
  for (let attempt = 0; attempt < RESIZE_ATTEMPTS && !signal.aborted; attempt++) {
    const size = input.windowSize();
    if (size === undefined) return;
    try {
      await resize({ h: size.rows, w: size.columns });
      return;
    } catch {
      await pause(clock, RESIZE_DELAY_MS, signal);
    }
  }
}

/**
 * Waits for the end of a command whose output has ended.
 * @returns the exit status
 * @throws CommandLostError if the command still runs, or if its state is unknown
 */
export async function untilEnded(
  { clock, interrupted }: CommandContext,
  read: () => Promise<{ readonly Running?: boolean; readonly ExitCode?: number | undefined }>,
): Promise<number> {
  for (let attempt = 0; attempt < STATUS_ATTEMPTS; attempt++) {
    const state = await read().catch((error: unknown) => {
      interrupted.throwIfAborted();
      throw lost((error as Error).message);
    });
    if (state.Running !== true && state.ExitCode !== undefined) return state.ExitCode;
    await clock.sleep(STATUS_DELAY_MS, interrupted);
  }
  throw lost("its output has ended, but it still runs");
}

function lost(reason: string): CommandLostError {
  return new CommandLostError(`The connection to the command was lost: ${reason}`);
}
