/** `skep exec`: runs a command in the container of a task, on any host. */
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";

import { logFrames } from "../../shared/docker-api/stream-frame.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { defineCommand } from "../command.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { CommandLostError, CommandStatusError } from "../errors.js";
import { namesOf } from "../flags/completion-sources.js";
import { repeatable, text } from "../flags/flag.js";
import { collectVariables, parseVariable } from "../flags/key-values.js";
import { toggle } from "../flags/numbers.js";
import { containerReference } from "./task-reference.js";

/** The engine reports the end of a command a moment after the end of its output. */
const STATUS_ATTEMPTS = 20;
const STATUS_DELAY_MS = 50;
const RESIZE_ATTEMPTS = 10;
const RESIZE_DELAY_MS = 50;

const NEVER = new AbortController().signal;

export const execCommand = defineCommand({
  name: "exec",
  summary: "Run a command in the container of a task, on any host",
  synopsis: "[OPTIONS] TASK|SERVICE [--] COMMAND [ARG...]",
  arguments: { min: 2, max: Infinity },
  completion: { kind: "positions", sources: [namesOf("task")] },
  flags: {
    detach: toggle("Do not wait for the command", { short: "d" }),
    env: repeatable("list", "Set environment variables", parseVariable, { short: "e" }),
    interactive: toggle("Pass standard input on (default: at a terminal)", { short: "i" }),
    privileged: toggle("Give extended privileges to the command"),
    tty: toggle("Give the command a terminal (default: at a terminal)", { short: "t" }),
    user: text('Username or UID (format: "<name|uid>[:<group|gid>]")', { short: "u" }),
    workdir: text("Working directory inside the container", { short: "w" }),
  },
  flagPosition: "before-arguments",
  async run(context, { flags, args: [task = "", ...words] }) {
    const { client, clock, input, stdout } = context;
    const command = words[0] === "--" ? words.slice(1) : words;
    const isAtTerminal = input.isTerminal && stdout.isTerminal;
    const { detach = false, interactive = isAtTerminal, tty = isAtTerminal } = flags;
    try {
      const { Id: id } = await client.request("POST /containers/:id/exec", {
        id: await containerReference(client, task),
        body: {
          AttachStdin: interactive && !detach,
          AttachStdout: !detach,
          AttachStderr: !detach,
          Tty: tty,
          Cmd: command,
          Env: collectVariables([], flags.env ?? [], context.env),
          Privileged: flags.privileged,
          User: flags.user,
          WorkingDir: flags.workdir,
        },
      });
      if (detach) {
        await client.request("POST /exec/:id/start", { id, body: { Detach: true, Tty: tty } });
        return;
      }
      const connection = await client.hijack("POST /exec/:id/start", {
        id,
        body: { Detach: false, Tty: tty },
      });
      await connectStreams(context, connection, { id, interactive, tty });
      const status = await readStatus(client, clock, id);
      if (status !== 0) throw new CommandStatusError(status);
    } catch (error) {
      if (!(error instanceof ClusterError) || error instanceof CommandStatusError) throw error;
      throw new CommandLostError(error.message, { cause: error });
    }
  },
});

interface Streams {
  /** The id of the exec instance. */
  readonly id: string;
  readonly interactive: boolean;
  readonly tty: boolean;
}

/** Resolves at the end of the output. @throws the reason of an interruption */
async function connectStreams(
  context: CommandContext,
  connection: Duplex,
  { id, interactive, tty }: Streams,
): Promise<void> {
  const { input, interrupted, stderr, stdout } = context;
  const restore = tty && input.isTerminal ? input.startRawMode() : (): void => undefined;
  const resize = (): void => {
    if (tty) void resizeTerminal(context, id);
  };
  const stopResizing = input.onResize(resize);
  resize();
  const source = interactive ? input.open() : undefined;
  if (source === undefined) connection.end();
  else source.pipe(connection);
  try {
    if (tty)
      for await (const chunk of connection as AsyncIterable<Buffer>) {
        stdout.write(chunk);
        await stdout.drained();
      }
    else
      for await (const { stream, text: bytes } of logFrames(connection as AsyncIterable<Buffer>)) {
        const output = stream === "stdout" ? stdout : stderr;
        output.write(bytes);
        await output.drained();
      }
  } catch {
    // A broken connection: the status of the command says whether it has ended.
    interrupted.throwIfAborted();
  } finally {
    source?.unpipe(connection).pause();
    connection.destroy();
    stopResizing();
    restore();
    await finished(connection).catch(() => undefined);
  }
}

/** The engine refuses it until the command has started, and after its end. */
async function resizeTerminal(
  { client, clock, input, interrupted }: CommandContext,
  id: string,
): Promise<void> {
  for (let attempt = 0; attempt < RESIZE_ATTEMPTS; attempt++) {
    const size = input.windowSize();
    if (size === undefined) return;
    try {
      const query = { h: size.rows, w: size.columns };
      await client.request("POST /exec/:id/resize", { id, query });
      return;
    } catch {
      if (interrupted.aborted) return;
    }
    await clock.sleep(RESIZE_DELAY_MS, NEVER);
  }
}

/** @throws CommandLostError the command still runs, or nobody can say */
async function readStatus(client: Client, clock: Clock, id: string): Promise<number> {
  for (let attempt = 0; attempt < STATUS_ATTEMPTS; attempt++) {
    const state = await client.request("GET /exec/:id/json", { id }).catch((error: unknown) => {
      throw lost((error as Error).message);
    });
    if (!state.Running && state.ExitCode !== undefined) return state.ExitCode;
    await clock.sleep(STATUS_DELAY_MS, NEVER);
  }
  throw lost("its output has ended, but it still runs");
}

function lost(reason: string): CommandLostError {
  return new CommandLostError(`The connection to the command was lost: ${reason}`);
}
