/**
 * RPC calls that only the leader can answer, but every manager accepts: a follower forwards them
 * together with the identity of the caller. A call that an election interrupts is repeated with the
 * next leader, so its handler must be safe to run again.
 */
import { UnimplementedError } from "../../../shared/errors/cluster-error.js";
import type { Caller } from "../../../shared/rpc/caller.js";
import type { UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { RpcServer, UnaryHandler } from "../../../shared/rpc/rpc-server.js";
import { CALL } from "./forward-rpc.js";
import type { LeaderClient } from "./leader-client.js";

type Server = Pick<RpcServer, "unary">;

export class CallForwarder {
  readonly #link: LeaderClient;
  readonly #handlers = new Map<
    string,
    (request: Uint8Array, caller: Caller) => Promise<Uint8Array>
  >();

  constructor(link: LeaderClient) {
    this.#link = link;
  }

  /** Registers the call by which other managers forward. */
  serveOn(server: Server): void {
    server.unary(CALL, async ({ path, request, caller }) => {
      const handler = this.#handlers.get(path);
      if (handler === undefined) throw new UnimplementedError(`${path} is not a forwarded call`);
      return { response: await handler(request, caller) };
    });
  }

  /** Wraps a server: calls registered on the wrapper are forwarded to the leader. */
  wrap(server: Server): Server {
    return {
      unary: (method, handler) => {
        this.#handlers.set(method.path, async (bytes, caller) =>
          method.response.encode(await handler(method.request.decode(bytes), caller)),
        );
        server.unary(method, (request, caller) => this.#answer(method, handler, request, caller));
      },
    };
  }

  async #answer<Request, Response>(
    method: UnaryMethod<Request, Response>,
    handler: UnaryHandler<Request, Response>,
    request: Request,
    caller: Caller,
  ): Promise<Response> {
    const { path } = method;
    const bytes = method.request.encode(request);
    const { response } = await this.#link.call({
      method: CALL,
      request: { path, request: bytes, caller },
      handleLocally: async () => ({
        response: method.response.encode(await handler(request, caller)),
      }),
      idempotent: "yes",
    });
    return method.response.decode(response);
  }
}
