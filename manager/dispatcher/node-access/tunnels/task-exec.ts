/** Runs a command in the container of a task, on any node, for the manager itself. */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";

import { abortable, onAbort } from "../../../../shared/async/signals.js";
import { logFrames } from "../../../../shared/docker-api/stream-frame.js";
import { ClusterError, UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { TaskContainer } from "../../../orchestration/own-services/core/helper-state.js";
import type { Tunnels } from "./tunnels.js";

/** The engine may end the output a moment before it knows the exit status. */
const EXIT_POLLS = 100;
const EXIT_POLL_MS = 100;
/** The end of the error output says why a command failed. */
const ERRORS_LENGTH_MAX = 4_096;

export interface ExecRequest {
  readonly command: readonly string[];
  /**
   * Variables as `NAME=VALUE`. Unlike the command, they are visible only in an administrator's
   * `docker top`.
   */
  readonly env?: readonly string[];
  /** If the input throws an error, reading the output throws it. */
  readonly input?: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** The command gets an empty input that ends only with the connection. */
  readonly keepsInputOpen?: boolean;
}

export interface ExecResult {
  exitCode?: number;
  errors: string;
}

export interface ExecOptions {
  readonly tunnels: Pick<Tunnels, "open">;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Yields the standard output as fast as it is consumed.
 * @param result gets the error output as it arrives, and the exit status at the end
 * @throws UnavailableError the node or its engine cannot be reached; the signal's reason
 */
export async function* execInTask(
  options: ExecOptions,
  { containerId, nodeId }: TaskContainer,
  { command, env = [], input, keepsInputOpen = false }: ExecRequest,
  result: ExecResult,
): AsyncGenerator<Uint8Array, void> {
  const hasInput = keepsInputOpen || input !== undefined;
  const streams = { AttachStdin: hasInput, AttachStdout: true, AttachStderr: true };
  try {
    const create = `/containers/${containerId}/exec`;
    const { Id } = await callEngine<{ Id: string }>(options, nodeId, create, {
      ...streams,
      Cmd: command,
      Env: env,
    });
    using tunnel = await openTunnel(options, nodeId);
    const socket = await upgrade(tunnel.socket, `/exec/${Id}/start`);
    const sent = send(input, socket);
    for await (const frame of logFrames(socket.iterator({ destroyOnReturn: false }))) {
      if (frame.stream === "stdout") yield frame.text;
      else result.errors = (result.errors + frame.text.toString()).slice(-ERRORS_LENGTH_MAX);
    }
    result.exitCode = await exitCodeOf(options, nodeId, Id);
    // A command that has failed reads no further. One that succeeds counts only with all of its
    // input.
    if (result.exitCode === 0) await abortable(sent, options.signal);
  } catch (cause) {
    options.signal.throwIfAborted();
    if (cause instanceof ClusterError) throw cause;
    throw new UnavailableError(`the connection to the container broke: ${String(cause)}`, {
      cause,
    });
  }
}

function send(input: ExecRequest["input"], socket: Duplex): Promise<void> {
  const sent = input === undefined ? Promise.resolve() : pipeline(input, socket);
  sent.catch(() => undefined); // the pipeline destroys the socket with its error
  return sent;
}

async function exitCodeOf(options: ExecOptions, nodeId: NodeId, id: string): Promise<number> {
  type Inspected = { Running: boolean; ExitCode: number | null };
  for (let poll = 0; poll < EXIT_POLLS; poll++) {
    const { ExitCode, Running } = await callEngine<Inspected>(options, nodeId, `/exec/${id}/json`);
    if (!Running && ExitCode !== null) return ExitCode;
    await options.clock.sleep(EXIT_POLL_MS, options.signal);
  }
  throw new UnavailableError("the output of a command ended before the command");
}

async function openTunnel(
  { signal, tunnels }: ExecOptions,
  nodeId: NodeId,
): Promise<{ readonly socket: Duplex } & Disposable> {
  const socket = await tunnels.open(nodeId);
  // The socket has no listener for errors yet, so it must not be destroyed with one.
  if (signal.aborted) socket.destroy();
  signal.throwIfAborted();
  const unlisten = onAbort(signal, () => socket.destroy(signal.reason as Error));
  const close = (): void => {
    unlisten();
    socket.destroy();
  };
  return { socket, [Symbol.dispose]: close };
}

/** Sends a request about a task's container to the engine of its node. */
export async function callEngine<T>(
  options: ExecOptions,
  nodeId: NodeId,
  path: string,
  body?: object,
): Promise<T> {
  using tunnel = await openTunnel(options, nodeId);
  const method = body === undefined ? "GET" : "POST";
  const headers = { "content-type": "application/json" };
  const sent = request({ createConnection: () => tunnel.socket, method, path, headers });
  const answered = once(sent.on("error", () => undefined).end(JSON.stringify(body)), "response");
  const [response] = (await answered) as [IncomingMessage];
  return await bodyOf<T>(response);
}

function upgrade(socket: Duplex, path: string): Promise<Duplex> {
  const headers = { "content-type": "application/json", connection: "Upgrade", upgrade: "tcp" };
  return new Promise((resolve, reject) => {
    request({ createConnection: () => socket, method: "POST", path, headers })
      .on("upgrade", (_response, upgraded, head) => {
        if (head.length > 0) upgraded.unshift(head);
        resolve(upgraded);
      })
      .on("response", (response) => {
        const refused = new UnavailableError("the engine has not started the command");
        bodyOf(response).then(() => reject(refused), reject);
      })
      .on("error", reject)
      .end("{}");
  });
}

async function bodyOf<T>(response: IncomingMessage): Promise<T> {
  const { statusCode = 500 } = response;
  const body = JSON.parse(await text(response)) as T & { readonly message?: string };
  if (statusCode < 400) return body;
  throw new UnavailableError(body.message ?? `the engine answers with status ${statusCode}`);
}
