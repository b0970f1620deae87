/**
 * The managers' end of the agents' sessions, one stream per agent. Writes the reported node and
 * task statuses to the store, sends assignments with a fence, and marks silent nodes as down.
 *
 * Active only on the leader; each term starts with new state (`DispatcherTerm`). Other managers
 * respond with the addresses of all managers and end the session, because an agent that joined
 * through one of them may not know any other.
 */
import { NoLeaderError } from "../../shared/errors/cluster-error.js";
import { authenticatedNode } from "../../shared/rpc/caller.js";
import { LEAVE, SESSION, SHUT_DOWN } from "../../shared/rpc/dispatcher-rpc.js";
import type { RpcServer } from "../../shared/rpc/rpc-server.js";
import type { ConnectAgentRequest, StreamPurpose } from "../../shared/rpc/stream-target.js";
import type { Activity } from "../leader/loops/loop.js";
import { type DispatcherOptions, DispatcherTerm } from "./dispatcher-term.js";

export class Dispatcher implements Activity {
  readonly name = "dispatcher";
  readonly #options: DispatcherOptions;
  #term: DispatcherTerm | undefined;

  constructor(options: DispatcherOptions) {
    this.#options = options;
  }

  serveOn(server: Pick<RpcServer, "stream" | "unary">): void {
    server.stream(SESSION, async (stream, caller) => {
      const { nodeId } = authenticatedNode(caller);
      if (this.#term === undefined) {
        stream.send({ kind: "managers", addresses: this.#options.managers() });
      }
      await this.#currentTerm().session(stream, nodeId, caller.address);
    });
    server.unary(LEAVE, async (_request, caller) => {
      await this.#currentTerm().nodeLeft(authenticatedNode(caller).nodeId);
      return {};
    });
    server.unary(SHUT_DOWN, async (_request, caller) => {
      await this.#currentTerm().hostShutsDown(authenticatedNode(caller).nodeId);
      return {};
    });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const term = new DispatcherTerm(this.#options, this.#options.leadership().term);
    this.#term = term;
    try {
      await term.run({ signal });
    } finally {
      this.#term = undefined;
    }
  }

  /** Number of nodes that are connected. */
  get sessionCount(): number {
    return this.#term?.sessionCount ?? 0;
  }

  /** Sends the current manager addresses to every agent. */
  managersChanged(): void {
    this.#term?.sendManagers();
  }

  /** Has an agent open a stream to a manager. @throws NoLeaderError, and as `DispatcherTerm` */
  connectAgent(purpose: StreamPurpose, request: ConnectAgentRequest): void {
    this.#currentTerm().connectAgent(purpose, request);
  }

  #currentTerm(): DispatcherTerm {
    if (this.#term !== undefined) return this.#term;
    throw new NoLeaderError("this manager is not the leader");
  }
}
