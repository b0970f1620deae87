/**
 * Streams of agents to this manager whose messages are for one user each, such as lines of a log.
 */
import { abortable } from "../../../shared/async/signals.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import {
  type AgentStreamProtocol,
  AgentStreams,
  type AgentStreamsOptions,
} from "./agent-streams.js";

/** The messages of an agent's stream, for one user. */
export interface MessageStream<Up, Down> {
  /** The message that identified the stream. */
  readonly first: Up;
  send(message: Down): void;
  /** Resolves once the agent has taken most of what was sent. */
  drained(): Promise<void>;
  /**
   * Returns undefined once the agent has ended the stream.
   * @throws the signal's reason
   */
  next(signal: AbortSignal): Promise<Up | undefined>;
  close(): void;
}

export class MessageStreams<Up, Down> {
  readonly #agents: AgentStreams<Up, Down>;

  constructor(protocol: AgentStreamProtocol<Up, Down>, options: AgentStreamsOptions) {
    this.#agents = new AgentStreams(protocol, options);
  }

  /** @param access the same server, but refuses callers that are no manager any more */
  serveOn(server: Pick<RpcServer, "stream">, access: Pick<RpcServer, "unary">): void {
    this.#agents.serveOn(server, access);
  }

  /** @throws as `AgentStreams` */
  async open(nodeId: NodeId, signal: AbortSignal): Promise<MessageStream<Up, Down>> {
    const { close, first, messages, stream } = await this.#agents.open(nodeId, signal);
    return {
      first,
      send: (message) => stream.send(message),
      drained: () => stream.drained(),
      next: async (until) => {
        const next = await abortable(messages.next(), until);
        return next.done === true ? undefined : next.value;
      },
      close,
    };
  }
}
