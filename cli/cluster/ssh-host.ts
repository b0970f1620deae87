/**
 * A host that is reached with the system's `ssh`, and on which scripts run as root.
 *
 * All scripts share one login, which ends with this process. They and the password of `sudo` travel on
 * the standard input, so they appear in no command line and no log.
 */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { abortable } from "../../shared/async/signals.js";
import { SECOND_MS } from "../../shared/core/time.js";
import { FailedPreconditionError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { ChannelSocket } from "../daemon/channel.js";
import { API_VERSION, Client } from "../daemon/client.js";
import { DEFAULT_ADDRESS, type Environment, parseSshAddress } from "../daemon/endpoint.js";
import {
  channelOf,
  loginArguments,
  SESSION_OPTIONS,
  type SshProcess,
  startSsh,
} from "../daemon/ssh-process.js";

/** Node.js fires a timer with a longer delay at once. */
const TIMER_MAX_MS = 2 ** 31 - 1;
const GREETING = "skep-connected";
/**
 * The locale is fixed because Skep reads the messages of `sudo`. With `-k`, a recently entered
 * password is ignored, so every call behaves alike.
 */
const SUDO = "env LC_ALL=C sudo -k";

/**
 * Runs the script that follows the line `begin` on the standard input. The user's login shell
 * parses this command, so it uses only what all shells agree on. It skips a password that `sudo`
 * has not read, and leaves the rest of the input for the script.
 */
const RUN_INPUT = `sh -c 'line=; until [ "$line" = begin ]; do read -r line || exit 1; done; IFS= read -r line; eval "$(printf %b "$line")"'`;
const PREAMBLE = `set -eu
umask 022
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin:/snap/bin
`;

/**
 * @param attempt counts from 1 for each host
 * @returns undefined if there is no further password
 */
export type AskPassword = (label: string, attempt: number) => Promise<string | undefined>;

export class SshHost {
  /** The host as the user has named it. */
  readonly label: string;
  /** The host's address, as `ssh://[USER@]HOST[:PORT]`. */
  readonly address: string;
  /** The API of its `skepd`. */
  readonly client: Client;
  readonly #env: Environment;
  readonly #signal: AbortSignal;
  readonly #folder = mkdtempSync(join(tmpdir(), "skep-"));
  readonly #running = new Set<SshProcess>();
  #login: SshProcess | undefined;
  #logins = 0;
  #sudo = { command: "", input: "" };

  /** @throws UsageError if the address is invalid */
  constructor(address: string, env: Environment, signal: AbortSignal) {
    this.address = address;
    this.label = address.replace("ssh://", "");
    this.#env = env;
    this.#signal = signal;
    const dial = `exec skep --host ${DEFAULT_ADDRESS} system dial-stdio`;
    const open = (): ChannelSocket => new ChannelSocket(channelOf(this.start(dial)));
    const endpoint = { address, target: { kind: "stream", open } } as const;
    this.client = new Client({ endpoint, apiVersion: API_VERSION, signal });
  }

  get isLoggedIn(): boolean {
    return this.#login !== undefined && this.#running.has(this.#login);
  }

  /**
   * Replaces an earlier login. `ssh` may ask at the terminal, so hosts log in one after the other.
   * @throws UnavailableError
   */
  async logIn(): Promise<void> {
    this.#logOut();
    this.#logins += 1;
    const master = ["-o", "ControlMaster=yes", "-o", "ControlPersist=no"];
    this.#login = this.#ssh(master, `sh -c 'echo ${GREETING}; cat >/dev/null'`);
    const { child, failure } = this.#login;
    const output = once(child.stdout, "data").then(([chunk]) => ({ text: String(chunk) }));
    const first = await abortable(Promise.race([output, failure]), this.#signal);
    if (typeof first !== "object") {
      const isUnknownKey = first?.includes("Host key verification failed") === true;
      const hint = isUnknownKey ? " Log in once with ssh, to check the host's key." : "";
      throw new UnavailableError(
        `cannot log in to ${this.label}: ${first || "the login has ended"}${hint}`,
      );
    }
    if (!first.text.startsWith(GREETING))
      throw new UnavailableError(
        `a login to ${this.label} prints "${first.text.split("\n")[0] ?? ""}" before its command: use another user, or keep the shell's start-up files from printing without a terminal`,
      );
  }

  /** @throws FailedPreconditionError if the user cannot become root */
  async becomeRoot(askPassword: AskPassword): Promise<void> {
    if ((await this.run("id -u")).trim() === "0") return;

    let refusal = await this.#trySudo({ command: `${SUDO} -n `, input: "" });
    for (let attempt = 1; refusal !== undefined; attempt++) {
      if (!/password|authentication/i.test(refusal))
        throw new FailedPreconditionError(
          `${this.label} cannot run sudo (${refusal}): log in as root, or as a user who may use sudo`,
        );
      const password = await askPassword(this.label, attempt);
      if (password === undefined)
        throw new FailedPreconditionError(`${this.label} ${passwordProblem(attempt)}`);
      refusal = await this.#trySudo({ command: `${SUDO} -S -p '' `, input: `${password}\n` });
    }
  }

  /**
   * Runs a script for `sh` that ends at its first failure.
   * @returns its output
   * @throws FailedPreconditionError with its messages, or the signal's reason
   */
  async run(script: string, input: Uint8Array | string = ""): Promise<string> {
    const { child, failure } = this.start(script);
    child.stdin.end(input);
    const [output, message] = await abortable(
      Promise.all([text(child.stdout), failure]),
      this.#signal,
    );
    if (message === undefined) return output;
    throw new FailedPreconditionError(`${this.label}: ${message || "the connection was closed"}`);
  }

  /** Works like `run`, but throws once the limit has passed, and leaves the script running. */
  async runWithin(limitMs: number, script: string): Promise<string> {
    const signal = AbortSignal.timeout(Math.min(Math.ceil(limitMs), TIMER_MAX_MS));
    try {
      return await abortable(this.run(script), signal);
    } catch (cause) {
      if (cause !== signal.reason) throw cause;
      throw new UnavailableError(`${this.label}: no result after ${limitMs / SECOND_MS} s`, {
        cause,
      });
    }
  }

  /** Starts a script whose input stays open. */
  start(script: string): SshProcess {
    const started = this.#ssh(["-o", "ControlMaster=no"], this.#sudo.command + RUN_INPUT);
    const line = (PREAMBLE + script).replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
    started.child.stdin.write(`${this.#sudo.input}begin\n${line}\n`);
    return started;
  }

  /** The name or address that `ssh` connects to; undefined behind a jump host or a forwarded local port. */
  async directHostname(): Promise<string | undefined> {
    const { child } = this.#ssh(["-G"], ":");
    child.stdin.end();
    const settings = await text(child.stdout);
    if (/^(proxyjump |proxycommand |hostname (localhost|127\.[\d.]+|::1)$)/m.test(settings))
      return undefined;
    return /^hostname (\S+)/m.exec(settings)?.[1];
  }

  close(): void {
    this.#logOut();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #logOut(): void {
    this.client.close();
    for (const { child } of this.#running) child.kill();
  }

  /** The input ends after the password, so that `sudo` counts a wrong one only once. */
  async #trySudo(sudo: { command: string; input: string }): Promise<string | undefined> {
    const { child, failure } = this.#ssh(["-o", "ControlMaster=no"], `${sudo.command}sh -c :`);
    child.stdin.end(sudo.input);
    child.stdout.resume();
    const refusal = await abortable(failure, this.#signal);
    if (refusal === undefined) this.#sudo = sudo;
    return refusal;
  }

  #ssh(options: readonly string[], command: string): SshProcess {
    this.#signal.throwIfAborted();
    const login = loginArguments(parseSshAddress(this.address));
    const args = [
      "-S",
      join(this.#folder, `ssh${this.#logins}`),
      ...options,
      ...SESSION_OPTIONS,
      ...login,
      command,
    ];
    const started = startSsh(args, this.#env);
    this.#running.add(started);
    void started.failure.then(() => this.#running.delete(started));
    return started;
  }
}

function passwordProblem(attempt: number): string {
  return attempt === 1
    ? "needs a password for sudo: run this in a terminal, or give --sudo-password-file"
    : "has refused the password for sudo";
}
