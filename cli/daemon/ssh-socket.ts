/**
 * A connection to the daemon of another host: `ssh` runs `skep system dial-stdio` there, as `docker`
 * does with its own command. Its input and output are the two directions.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { Duplex, type Readable, type Writable } from "node:stream";
import { text } from "node:stream/consumers";

import { SshError } from "../errors.js";
import type { Environment, SshTarget } from "./endpoint.js";

/** `docker` has the same timeout. */
const CONNECT_TIMEOUT_S = 30;

export class SshSocket extends Duplex {
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable>;

  constructor(target: SshTarget, env: Environment) {
    super();
    this.#child = spawn("ssh", sshArguments(target), {
      stdio: ["pipe", "pipe", "pipe"],
      env: { ...env },
    });
    const { stdin, stdout, stderr } = this.#child;
    const reason = text(stderr);
    this.#child.on("error", (cause) => this.destroy(cause));
    stdin.on("error", () => undefined); // the end of the output follows, or the exit status
    stdout.on("data", (chunk: Buffer) => {
      if (!this.push(chunk)) stdout.pause();
    });
    this.#child.on("close", (status) => {
      if (status === 0) this.push(null);
      else void reason.then((message) => this.destroy(new SshError(message.trim())));
    });
  }

  override _read(): void {
    this.#child.stdout.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // If `ssh` has ended, its exit status and message say more than the failed write.
    this.#child.stdin.write(chunk, () => done());
  }

  override _final(done: () => void): void {
    this.#child.stdin.end(() => done());
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#child.kill();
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
    this.#child.ref();
    return this;
  }

  unref(): this {
    this.#child.unref();
    return this;
  }
}

export function sshArguments({ host, port, socketPath, user }: SshTarget): readonly string[] {
  return [
    ...(user === undefined ? [] : ["-l", user]),
    ...(port === undefined ? [] : ["-p", String(port)]),
    ...["-o", `ConnectTimeout=${CONNECT_TIMEOUT_S}`, "-T", "--", host, "skep"],
    ...(socketPath === undefined ? [] : ["--host", `unix://${socketPath}`]),
    ...["system", "dial-stdio"],
  ];
}
