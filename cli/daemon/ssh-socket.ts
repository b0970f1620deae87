/**
 * A connection to the daemon of another host: `ssh` runs `skep system dial-stdio` there, as `docker`
 * does with its own command. Its input and output are the two directions.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { Duplex, type Readable, type Writable } from "node:stream";

import { onAbort } from "../../shared/async/signals.js";
import { SshError } from "../errors.js";
import type { Environment, SshTarget } from "./endpoint.js";

/** `docker` has the same timeout. */
const CONNECT_TIMEOUT_S = 30;
/** A host that stops answering ends its sessions after 45 s, and none runs the user's own command. */
export const SESSION_OPTIONS = ["-o", "ServerAliveInterval=15", "-o", "RemoteCommand=none"];

/** Of a failure's message, the end says most. */
const MESSAGE_LENGTH_MAX = 2_000;

export interface SshProcess {
  readonly child: ChildProcessByStdio<Writable, Readable, Readable>;
  /** Resolves once it has ended, with its message if it has failed. */
  readonly failure: Promise<string | undefined>;
}

export function startSsh(args: readonly string[], env: Environment): SshProcess {
  const child = spawn("ssh", args, { stdio: ["pipe", "pipe", "pipe"], env: { ...env } });
  child.stdin.on("error", () => undefined); // the end of the output follows, or the exit status
  let message = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    message = (message + text).slice(-MESSAGE_LENGTH_MAX);
  });
  const failure = new Promise<string | undefined>((resolve) => {
    child.on("error", (cause) => resolve(`cannot run ssh: ${cause.message}`));
    child.on("close", (status) => resolve(status === 0 ? undefined : message.trim()));
  });
  return { child, failure };
}

export class SshSocket extends Duplex {
  readonly #closed = new AbortController();
  readonly #starting: Promise<SshProcess>;
  #child: SshProcess["child"] | undefined;

  /** @param start may take time, in which writes wait. Its signal aborts when the socket closes. */
  constructor(start: (closed: AbortSignal) => SshProcess | Promise<SshProcess>) {
    super();
    this.#starting = Promise.resolve(start(this.#closed.signal));
    this.#starting.then(
      (started) => this.#attach(started),
      (error: unknown) => this.destroy(error as Error),
    );
  }

  #attach({ child, failure }: SshProcess): void {
    this.#child = child;
    onAbort(this.#closed.signal, () => child.kill());
    child.stdout.on("data", (chunk: Buffer) => {
      if (!this.push(chunk)) child.stdout.pause();
    });
    child.stdout.resume();
    void failure.then((message) =>
      message === undefined ? this.push(null) : this.destroy(new SshError(message, child.exitCode)),
    );
  }

  override _read(): void {
    this.#child?.stdout.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // If `ssh` has ended, its exit status and message say more than the failed write.
    this.#starting.then(
      ({ child }) => child.stdin.write(chunk, () => done()),
      () => done(),
    );
  }

  override _final(done: () => void): void {
    this.#starting.then(
      ({ child }) => child.stdin.end(() => done()),
      () => done(),
    );
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#closed.abort();
    done(error);
  }

  // Node's HTTP client calls these on idle connections.
  setKeepAlive(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  ref(): this {
    this.#child?.ref();
    return this;
  }

  unref(): this {
    this.#child?.unref();
    return this;
  }
}

/** The arguments of `ssh` before the command for the other host. */
export function loginArguments({ host, port, user }: SshTarget): readonly string[] {
  return [
    ...(user === undefined ? [] : ["-l", user]),
    ...(port === undefined ? [] : ["-p", String(port)]),
    ...["-o", `ConnectTimeout=${CONNECT_TIMEOUT_S}`, "-T", "--", host],
  ];
}

export function sshArguments(target: SshTarget): readonly string[] {
  const socket = target.socketPath === undefined ? [] : ["--host", `unix://${target.socketPath}`];
  return [...loginArguments(target), "skep", ...socket, "system", "dial-stdio"];
}
