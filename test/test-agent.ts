/** A minimal agent for tests of the dispatcher: sends and receives messages over real TLS. */
import type { NodeDescription } from "../shared/docker-api/node-spec.js";
import { type Fence, LOWEST_FENCE } from "../shared/model/fence.js";
import type { TaskId } from "../shared/model/ids.js";
import type { ObservedState } from "../shared/model/task-state.js";
import { systemClock } from "../shared/ports/system-clock.js";
import type { AgentMessage, ManagerMessage } from "../shared/rpc/dispatcher-messages.js";
import { LEAVE, SESSION, SHUT_DOWN } from "../shared/rpc/dispatcher-rpc.js";
import { type ClientStream, RpcClient } from "../shared/rpc/rpc-client.js";
import type { IdentitySource } from "../shared/rpc/tls-identity.js";

type Received<Kind extends ManagerMessage["kind"]> = Extract<ManagerMessage, { kind: Kind }>;

export class TestAgent {
  readonly #client: RpcClient;
  readonly #stream: ClientStream<AgentMessage, ManagerMessage>;
  readonly #messages: AsyncIterator<ManagerMessage>;

  constructor(options: { readonly port: number; readonly identity: IdentitySource }) {
    this.#client = new RpcClient({
      address: `127.0.0.1:${options.port}`,
      trust: { kind: "member", identity: options.identity },
      clock: systemClock,
    });
    this.#stream = this.#client.open(SESSION);
    this.#messages = this.#stream.messages[Symbol.asyncIterator]();
  }

  send(message: AgentMessage): void {
    this.#stream.send(message);
  }

  hello(
    hello: {
      readonly hostname?: string;
      readonly fence?: Fence;
      readonly address?: string;
      readonly logs?: "connect";
      readonly description?: NodeDescription;
    } = {},
  ): void {
    const description: NodeDescription = {
      Hostname: hello.hostname ?? "host",
      ...hello.description,
    };
    const fence = hello.fence ?? LOWEST_FENCE;
    const engine = { kind: "answers" } as const;
    const { address, logs } = hello;
    const optional = { ...(address !== undefined && { address }), ...(logs && { logs }) };
    this.send({ kind: "hello", description, engine, fence, memory: "none", ...optional });
  }

  report(batch: number, states: Readonly<Record<string, ObservedState>>): void {
    const updates = Object.entries(states).map(([id, state]) => ({
      taskId: id as TaskId,
      status: { state, atMs: 0, message: `is ${state}` },
    }));
    this.send({ kind: "statuses", batch, updates });
  }

  /**
   * Returns the next message of this kind and skips those before it.
   * @throws the error with which the manager ended the session.
   */
  async next<Kind extends ManagerMessage["kind"]>(kind: Kind): Promise<Received<Kind>> {
    for (;;) {
      const { done, value } = await this.#messages.next();
      if (done === true) throw new Error(`the session ended without ${kind}`);
      if (value.kind === kind) return value as Received<Kind>;
    }
  }

  /** The error with which the manager ended the session. */
  async end(): Promise<Error> {
    try {
      return await this.next("welcome").then(() => this.end());
    } catch (error) {
      return error as Error;
    }
  }

  /** Leaves the cluster, as a host does after it has removed its tasks. */
  async leaveCluster(): Promise<void> {
    await this.#client.call(LEAVE, {});
  }

  async reportShutdown(): Promise<void> {
    await this.#client.call(SHUT_DOWN, {});
  }

  /** Closes the connection, as a daemon does when it stops. */
  close(): void {
    this.#stream.cancel();
    this.#client.close();
  }
}
