/**
 * The connections of a command through SSH. New connections lead to one host, which is chosen again
 * after a failure or a silence. A silent host keeps its connections until another host answers, so
 * a short outage of the user's own network ends nothing.
 */
import type { Duplex } from "node:stream";

import { SshError } from "../errors.js";
import { ChannelSocket } from "./channel.js";
import { type Environment, type Link, parseSshAddress, type Reached } from "./endpoint.js";
import { SshLogin } from "./ssh-login.js";

export interface Choice {
  readonly kind: Reached;
  readonly login: SshLogin;
}

/** Logs in, unless there is a login to that host. */
export type LoginTo = (address: string, sshOptions?: readonly string[]) => SshLogin;

/** @throws ClusterError if no host answers */
type Choose = (loginTo: LoginTo) => Promise<Choice>;

export function oneHost(address: string, env: Environment): Link {
  return new SshLink(env, async (loginTo) => {
    const login = loginTo(address);
    await login.get("/_ping");
    return { kind: "host", login };
  });
}

export class SshLink implements Link {
  readonly kind = "link";
  reached: Reached | undefined;
  failures = 0;
  readonly #env: Environment;
  readonly #choose: Choose;
  readonly #logins = new Map<string, SshLogin>();
  readonly #sockets = new Map<Duplex, SshLogin>();
  readonly #kept = new WeakSet<Duplex>();
  #current: SshLogin | undefined;
  #choosing: Promise<SshLogin> | undefined;
  #isSuspected = false;
  #isClosed = false;

  constructor(env: Environment, choose: Choose) {
    this.#env = env;
    this.#choose = choose;
  }

  async ready(): Promise<SshLogin> {
    if (this.#current !== undefined && !this.#isSuspected) return this.#current;
    this.#choosing ??= this.#chooseHost().finally(() => (this.#choosing = undefined));
    return await this.#choosing;
  }

  suspect(): void {
    this.#isSuspected = true;
    this.failures++;
  }

  open(): Duplex {
    const socket: Duplex = new ChannelSocket(
      this.ready().then((login) => {
        if (!socket.destroyed) this.#sockets.set(socket, login);
        return login.open();
      }),
    );
    socket.on("error", (error) => {
      if (error instanceof SshError && this.#sockets.has(socket)) this.suspect();
    });
    return socket.on("close", () => this.#sockets.delete(socket));
  }

  keep(socket: Duplex): void {
    this.#kept.add(socket);
  }

  close(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets.keys()) socket.destroy();
    for (const login of this.#logins.values()) login.close();
  }

  async #chooseHost(): Promise<SshLogin> {
    const { kind, login } = await this.#choose((address, options) =>
      this.#loginTo(address, options),
    );
    for (const [socket, own] of this.#sockets) {
      if (own === login || (this.#kept.has(socket) && !own.isSilent)) continue;
      this.#sockets.delete(socket);
      socket.destroy(new SshError("the host was lost", null));
    }
    // While no manager works, the next choice needs the same logins again.
    if (kind === "manager")
      for (const other of this.#logins.values())
        if (other !== login && !this.#isInUse(other)) other.close();
    if (this.reached !== "manager") this.reached = kind;
    this.#isSuspected = false;
    this.#current = login;
    return login;
  }

  #isInUse(login: SshLogin): boolean {
    return [...this.#sockets.values()].includes(login);
  }

  #loginTo(address: string, sshOptions: readonly string[] = []): SshLogin {
    if (this.#isClosed) throw new SshError("", null);
    const known = this.#logins.get(address);
    if (known?.hasEnded === false) return known;
    known?.close();
    const onSilence = (): void => {
      if (login !== this.#current && !this.#isInUse(login)) return;
      this.suspect();
      this.ready().catch(() => undefined); // The next request reports the failure.
    };
    const login = new SshLogin(parseSshAddress(address), { env: this.#env, onSilence, sshOptions });
    this.#logins.set(address, login);
    return login;
  }
}
