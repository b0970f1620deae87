/**
 * Streams of agents to this manager, each requested for one purpose of one user. Managers cannot
 * always connect to agents, so the leader passes the request on in the agent's session, and the
 * agent connects.
 */
import { GrowingTimeout } from "../../../shared/async/growing-timeout.js";
import { abortable } from "../../../shared/async/signals.js";
import {
  ClusterError,
  FailedPreconditionError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import { newId, type NodeId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Random } from "../../../shared/ports/random.js";
import { authenticatedNode } from "../../../shared/rpc/caller.js";
import type { StreamMethod, UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { RpcStream } from "../../../shared/rpc/rpc-stream.js";
import type { ConnectAgentRequest, StreamPurpose } from "../../../shared/rpc/stream-target.js";
import type { LeaderClient } from "../../leader/forward/leader-client.js";
import type { Dispatcher } from "../dispatcher.js";

/** The timeout for the connection of the agent, and for its first message. */
const CONNECT_TIMEOUT = { firstMs: 5_000, limitMs: 20_000 };

const WHAT: Readonly<Record<StreamPurpose, string>> = {
  logs: "logs",
  tunnel: "containers of other hosts",
  volume: "volumes of other hosts",
};

export interface AgentStreamsOptions {
  readonly leader: Pick<LeaderClient, "call">;
  /** The agents' sessions, if this manager leads. */
  readonly dispatcher: Pick<Dispatcher, "connectAgent">;
  /** `host:port` at which agents reach this manager. */
  readonly address: () => string;
  readonly clock: Clock;
  readonly random: Random;
}

export interface AgentStreamProtocol<Up, Down> {
  readonly purpose: StreamPurpose;
  readonly open: StreamMethod<Up, Down>;
  readonly connect: UnaryMethod<ConnectAgentRequest, Nothing>;
  /** The id in the first message; undefined if it is another kind of message. */
  readonly streamIdOf: (message: Up) => string | undefined;
}

/** An agent's stream. The agent sends only as fast as messages are taken. */
export interface AgentStream<Up, Down> {
  readonly stream: RpcStream<Up, Down>;
  /** The message that identified it. */
  readonly first: Up;
  /** The messages after the first one. */
  readonly messages: AsyncIterator<Up>;
  /** Ends the stream after everything that was sent. */
  readonly close: () => void;
}

type Nothing = Record<string, never>;

interface ExpectedStream<Up, Down> {
  readonly nodeId: NodeId;
  readonly accept: (stream: AgentStream<Up, Down>) => void;
}

export class AgentStreams<Up, Down> {
  readonly #protocol: AgentStreamProtocol<Up, Down>;
  readonly #options: AgentStreamsOptions;
  readonly #expected = new Map<string, ExpectedStream<Up, Down>>();
  /**
   * Only a node that has connected too late gets a longer timeout, so that a slow node does not
   * delay the errors about other nodes.
   */
  readonly #timeouts = new Map<NodeId, GrowingTimeout>();

  constructor(protocol: AgentStreamProtocol<Up, Down>, options: AgentStreamsOptions) {
    this.#protocol = protocol;
    this.#options = options;
  }

  /** @param access the same server, but refuses callers that are no manager any more */
  serveOn(server: Pick<RpcServer, "stream">, access: Pick<RpcServer, "unary">): void {
    const { connect, open } = this.#protocol;
    access.unary(connect, (request) => this.#connectAgent(request));
    server.stream(open, async (stream, caller) => {
      const messages = stream.messages[Symbol.asyncIterator]();
      const { first, streamId } = await this.#receiveFirst(messages);
      const expected = this.#expected.get(streamId);
      // Only the node that was asked may answer: its data is shown as that of its tasks.
      if (expected?.nodeId !== authenticatedNode(caller).nodeId)
        throw new FailedPreconditionError("this manager does not expect the stream any more");
      this.#expected.delete(streamId);
      await new Promise<void>((close) => expected.accept({ stream, first, messages, close }));
    });
  }

  /** @throws the leader's error; UnavailableError the agent did not connect; the signal's reason */
  async open(nodeId: NodeId, signal: AbortSignal): Promise<AgentStream<Up, Down>> {
    const { address, clock, leader, random } = this.#options;
    const streamId: string = newId(random);
    const request = { nodeId, streamId, address: address() };
    const opened = new Promise<AgentStream<Up, Down>>((accept) => {
      this.#expected.set(streamId, { nodeId, accept });
    });
    const allowed = this.#timeouts.get(nodeId) ?? new GrowingTimeout(CONNECT_TIMEOUT);
    const startedMs = clock.nowMs();
    const timeout = this.#timeout(allowed.ms, "its agent did not connect to this manager");
    try {
      const method = this.#protocol.connect;
      const handleLocally = (): Promise<Nothing> => this.#connectAgent(request);
      // The call is not repeated, because the agent may already be connecting.
      const call = { method, request, handleLocally, idempotent: "no" } as const;
      await abortable(leader.call(call), signal).catch((error: unknown) => {
        throw this.#explainOldLeader(error);
      });
      const stream = await abortable(opened, AbortSignal.any([signal, timeout.signal]));
      allowed.succeeded(clock.nowMs() - startedMs);
      if (allowed.ms === CONNECT_TIMEOUT.firstMs) this.#timeouts.delete(nodeId);
      return stream;
    } catch (error) {
      if (timeout.signal.aborted) {
        allowed.grow();
        this.#timeouts.set(nodeId, allowed);
      }
      void opened.then((stream) => stream.close());
      throw error;
    } finally {
      timeout.cancel();
      this.#expected.delete(streamId);
    }
  }

  #connectAgent(request: ConnectAgentRequest): Promise<Nothing> {
    return Promise.resolve().then(() => {
      this.#options.dispatcher.connectAgent(this.#protocol.purpose, request);
      return {};
    });
  }

  async #receiveFirst(
    messages: AsyncIterator<Up>,
  ): Promise<{ readonly first: Up; readonly streamId: string }> {
    const timeout = this.#timeout(CONNECT_TIMEOUT.firstMs, "the agent did not identify its stream");
    try {
      const first = await abortable(messages.next(), timeout.signal);
      if (first.done !== true) {
        const streamId = this.#protocol.streamIdOf(first.value);
        if (streamId !== undefined) return { first: first.value, streamId };
      }
      throw new FailedPreconditionError("the first message of a stream must identify it");
    } finally {
      timeout.cancel();
    }
  }

  #timeout(
    ms: number,
    message: string,
  ): { readonly signal: AbortSignal; readonly cancel: () => void } {
    const controller = new AbortController();
    const timer = this.#options.clock.after(ms, () => {
      controller.abort(new UnavailableError(message));
    });
    return { signal: controller.signal, cancel: () => timer.cancel() };
  }

  /** Managers are upgraded one by one, and the leader may be the last. */
  #explainOldLeader(error: unknown): unknown {
    if (!(error instanceof ClusterError) || error.code !== "unimplemented") return error;
    const what = WHAT[this.#protocol.purpose];
    return new FailedPreconditionError(
      `the leader's release of Skep does not pass on requests for ${what}`,
      { cause: error },
    );
  }
}
