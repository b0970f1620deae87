/**
 * One login to a host, which carries any number of connections to its daemon. A host with an earlier
 * release cannot multiplex, so each further connection to it is a login of its own.
 */
import { onAbort } from "../../shared/async/signals.js";
import { SshError } from "../errors.js";
import { type Channel, exchange, type RawResponse } from "./channel.js";
import type { Environment, SshTarget } from "./endpoint.js";
import {
  channelOf,
  SESSION_OPTIONS,
  sshArguments,
  startSshIgnoringInterrupts,
} from "./ssh-process.js";

const HTTP_SWITCHING_PROTOCOLS = 101;
/** A host counts as silent after three missed heartbeats. */
const SILENCE_MS = 3_000;

export interface LoginOptions {
  readonly env: Environment;
  /** These take precedence over the usual options of `ssh`. */
  readonly sshOptions: readonly string[];
  /** Is called when the host or its daemon has stopped answering. It may still return. */
  readonly onSilence: () => void;
}

export class SshLogin {
  /** Resolves once `ssh` has logged in and will not prompt any more. @throws SshError */
  readonly established: Promise<void>;
  readonly #closed = new AbortController();
  readonly #logIn: () => Channel;
  #openStream: (() => Channel) | undefined;
  /** An open connection that is not in use. */
  #spare: Channel | undefined;
  #hasEnded = false;
  #isSilent = false;

  constructor(target: SshTarget, { env, onSilence, sshOptions }: LoginOptions) {
    const args = [...sshOptions, ...SESSION_OPTIONS, ...sshArguments(target)];
    this.#logIn = () => channelOf(startSshIgnoringInterrupts(args, env));
    this.established = this.#establish(onSilence);
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get isSilent(): boolean {
    return this.#isSilent;
  }

  /** @throws SshError */
  async open(): Promise<Channel> {
    await this.established;
    this.#closed.signal.throwIfAborted();
    const openChannel = this.#openStream ?? this.#logIn;
    const channel = this.#spare ?? openChannel();
    this.#spare = undefined;
    return channel;
  }

  /** @throws SshError */
  async get(path: string): Promise<RawResponse> {
    const channel = this.#own(await this.open());
    const response = await exchange(channel, `GET ${path} HTTP/1.1\r\nHost: skepd\r\n\r\n`).catch(
      (error: unknown) => {
        channel.close();
        throw error;
      },
    );
    if (this.#openStream === undefined) this.#spare = channel;
    else channel.close();
    return response;
  }

  close(): void {
    this.#hasEnded = true;
    this.#closed.abort(new SshError("", null));
  }

  async #establish(onSilence: () => void): Promise<void> {
    const first = this.#own(this.#logIn());
    void first.failure.then(() => (this.#hasEnded = true));
    const { multiplex, OFFER } = await import("./multiplexing.js");
    if ((await exchange(first, OFFER)).status !== HTTP_SWITCHING_PROTOCOLS) {
      this.#spare = first;
      return;
    }
    this.#openStream = multiplex(first);
    const silence = setTimeout(() => {
      this.#isSilent = true;
      onSilence();
    }, SILENCE_MS);
    first.output.on("close", () => clearTimeout(silence));
    first.output.on("data", () => {
      this.#isSilent = false;
      silence.refresh();
    });
  }

  /** Makes the channel close when this login closes. */
  #own(channel: Channel): Channel {
    const unlisten = onAbort(this.#closed.signal, () => channel.close());
    void channel.failure.then(() => {
      unlisten();
      if (this.#spare === channel) this.#spare = undefined;
    });
    return channel;
  }
}
