/**
 * Refuses calls of nodes that were removed or demoted, whose certificates are still valid for up to
 * three months. The replicated state decides, not the certificate alone.
 */
import { MemberRemovedError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { effectiveRole } from "../../../shared/model/node.js";
import { authenticatedNode, type Caller } from "../../../shared/rpc/caller.js";
import type { RpcMethod } from "../../../shared/rpc/rpc-method.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { StoreReader } from "../../store/store-access.js";

export interface CallerAccessOptions {
  readonly store: StoreReader;
  /** Resolves once the store has everything that was committed before the call. */
  readonly catchUp: () => Promise<void>;
}

export class CallerAccess {
  readonly #options: CallerAccessOptions;

  constructor(options: CallerAccessOptions) {
    this.#options = options;
  }

  /** Wraps a server: the callers of methods registered on the wrapper are checked. */
  wrap(server: Pick<RpcServer, "unary">): Pick<RpcServer, "unary"> {
    return {
      unary: (method, handler) => {
        server.unary(method, async (request, caller) => {
          await this.check(method, caller);
          return await handler(request, caller);
        });
      },
    };
  }

  /**
   * @throws MemberRemovedError it is no manager any more; NotFoundError it was removed.
   * @throws what `catchUp` throws.
   */
  async check(method: RpcMethod, caller: Caller): Promise<void> {
    if (method.callers === "anyone") return;
    const { nodeId } = authenticatedNode(caller);
    if (this.#refusal(method, nodeId) === undefined) return;
    // It may have joined or been promoted since the last change that this manager knows.
    await this.#options.catchUp();
    const refusal = this.#refusal(method, nodeId);
    if (refusal !== undefined) throw refusal;
  }

  #refusal({ callers }: RpcMethod, nodeId: NodeId): Error | undefined {
    const node = this.#options.store.committed.node(nodeId);
    if (node !== undefined && callers.includes(effectiveRole(node))) return undefined;
    return callers.includes("worker")
      ? new NotFoundError("node", nodeId)
      : new MemberRemovedError(`node ${nodeId} is not a manager of this cluster any more`);
  }
}
