/**
 * Handles the calls of nodes whose users connect containers to networks: stores the attachment,
 * waits until the allocator has set its addresses, and returns them. The node receives everything
 * else with its network state. Every node may call, for its own containers only.
 */
import {
  FailedPreconditionError,
  NotFoundError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import {
  type Attachment,
  type AttachRequest,
  isAllocated,
} from "../../../shared/model/attachment.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { networkName } from "../../../shared/model/network.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import {
  ATTACH,
  type AttachResponse,
  DETACH,
  OBSERVE,
} from "../../../shared/rpc/attachments-rpc.js";
import { authenticatedNode } from "../../../shared/rpc/caller.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess } from "../../store/store-access.js";
import { waitForState } from "../../store/wait-for-state.js";
import {
  planAttach,
  planDetach,
  planObserve,
  planRemoveUnallocated,
} from "./core/plan-attachment.js";

/** Allocation takes some milliseconds; longer if a new leader is still reading the state. */
const ALLOCATION_TIMEOUT_MS = 5_000;

export interface AttachmentServiceOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AttachmentService {
  readonly #options: AttachmentServiceOptions;

  constructor(options: AttachmentServiceOptions) {
    this.#options = options;
  }

  serveOn(server: Pick<RpcServer, "unary">): void {
    server.unary(ATTACH, (request, caller) =>
      this.attach(request, authenticatedNode(caller).nodeId),
    );
    server.unary(OBSERVE, async (request, caller) => {
      const { nodeId } = authenticatedNode(caller);
      await this.#write((view) => planObserve(view, nodeId, request));
      return {};
    });
    server.unary(DETACH, async (request, caller) => {
      const { nodeId } = authenticatedNode(caller);
      await this.#write((view) => planDetach(view, nodeId, request));
      return {};
    });
  }

  /** @throws NotFoundError, PermissionDeniedError; FailedPreconditionError if no address is free */
  async attach(request: AttachRequest, nodeId: NodeId): Promise<AttachResponse> {
    const { clock, logger, store } = this.#options;
    const { id } = request;
    await this.#write((view, atMs) => planAttach(view, nodeId, atMs, request));
    const isSettled = (view: StoreView): boolean => {
      const current = view.attachment(id);
      return current === undefined || isAllocated(current) || current.error !== undefined;
    };
    await waitForState(store, isSettled, {
      type: "attachment",
      clock,
      timeoutMs: ALLOCATION_TIMEOUT_MS,
    });
    const attachment = store.committed.attachment(id);
    if (attachment === undefined) throw new NotFoundError("task", id); // detached in the meantime
    if (!isAllocated(attachment)) {
      await this.#write((view) => planRemoveUnallocated(view, id));
      if (attachment.error !== undefined) throw new FailedPreconditionError(attachment.error);
      throw new UnavailableError(`no addresses were allocated within ${ALLOCATION_TIMEOUT_MS} ms`);
    }
    logger.info({ attachment: id, nodeId }, "container attached");
    return { networks: allocatedNetworks(store.committed, attachment) };
  }

  async #write(plan: (view: StoreView, atMs: number) => Change | undefined): Promise<void> {
    await this.#options.store.update((tx) => {
      const change = plan(tx.view, tx.atMs);
      if (change !== undefined) tx.apply(change);
    });
  }
}

function allocatedNetworks(
  view: StoreView,
  { addresses = [] }: Attachment,
): AttachResponse["networks"] {
  return addresses.map(({ networkId, addresses: allocated }) => {
    const network = view.network(networkId);
    const name = network === undefined ? "" : networkName(network.spec);
    return { networkId, name, addresses: allocated };
  });
}
