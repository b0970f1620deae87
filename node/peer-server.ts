/**
 * Answers the calls that other nodes make to this one, whatever its role, such as the rounds of a standby. They
 * arrive on the cluster's port. A manager's server answers them too, and a worker has a server for them alone.
 */
import { Wakeup } from "../shared/async/wakeup.js";
import type { Clock } from "../shared/ports/clock.js";
import type { Logger } from "../shared/ports/logger.js";
import type { HostPort } from "../shared/rpc/host-port.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import type { IdentitySource } from "../shared/rpc/tls-identity.js";
import { explainListenError } from "./addresses/port-conflicts.js";

/** The program that has the port may end. */
const RETRY_MS = 60_000;

/** Registers methods and bulk streams. It is called again for each new server. */
export type PeerService = (server: Pick<RpcServer, "bulk" | "stream" | "unary">) => void;

export interface PeerServerOptions {
  readonly identity: IdentitySource;
  readonly listen: () => HostPort;
  /** Called when `problem` has changed. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class PeerServer {
  readonly #options: PeerServerOptions;
  readonly #services: PeerService[] = [];
  readonly #wakeup = new Wakeup();
  #own: RpcServer | undefined;
  #managers: RpcServer | undefined;
  #listening: Promise<void> = Promise.resolve();
  #problem: string | undefined;

  constructor(options: PeerServerOptions) {
    this.#options = options;
  }

  /** Why other nodes cannot call this one. The node works without that. */
  get problem(): string | undefined {
    return this.#problem;
  }

  add(service: PeerService): void {
    this.#services.push(service);
    const server = this.#managers ?? this.#own;
    if (server !== undefined) service(server);
  }

  /** Frees the port for a manager's server, which answers the peers until `takeBack` is called. */
  async handOver(server: RpcServer): Promise<void> {
    this.#managers = server;
    for (const service of this.#services) service(server);
    await this.#listening;
    this.#closeOwn();
    this.#setProblem(undefined);
  }

  /** Must follow the close of the manager's server. */
  takeBack(): void {
    this.#managers = undefined;
    this.#wakeup.wake();
  }

  /** Listens while no manager does, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#managers === undefined && this.#own === undefined) {
        this.#listening = this.#listen();
        await this.#listening;
      }
      if (this.#problem === undefined) await this.#wakeup.wait(signal);
      else await this.#wakeup.waitAtMost(this.#options.clock, RETRY_MS, signal);
    }
    this.#closeOwn();
  }

  async #listen(): Promise<void> {
    const { clock, identity, listen, logger } = this.#options;
    const server = new RpcServer({ identity, clock, logger, serves: "peers" });
    this.#own = server;
    for (const service of this.#services) service(server);
    try {
      await server.listen(listen());
      this.#setProblem(undefined);
    } catch (error) {
      this.#closeOwn();
      this.#setProblem(((await explainListenError(error, listen())) as Error).message);
    }
  }

  #closeOwn(): void {
    this.#own?.close();
    this.#own = undefined;
  }

  #setProblem(reason: string | undefined): void {
    if (reason === this.#problem) return;
    this.#problem = reason;
    if (reason !== undefined)
      this.#options.logger.warn({ reason }, "this host cannot be a standby");
    this.#options.onChange();
  }
}
