/**
 * The leader's side of joining and leaving the Raft group. It only records the desired state; the
 * membership reconciler acts on it.
 */
import {
  FailedPreconditionError,
  MemberRemovedError,
  NotFoundError,
} from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { type Node, nodeRole } from "../../../shared/model/node.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { authenticatedNode, type Caller } from "../../../shared/rpc/caller.js";
import { formatHostPort } from "../../../shared/rpc/host-port.js";
import type { Empty } from "../../../shared/rpc/rpc-method.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import type { MemberId } from "../../raft/core/member-id.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess, Transaction } from "../../store/store-access.js";
import { nextMemberId } from "./core/member-ids.js";
import { checkRemovalKeepsQuorum } from "./core/quorum-guard.js";
import type { ManagerList } from "./manager-list.js";
import type { JoinRaftRequest, JoinRaftResponse, KnownMember } from "./membership-rpc.js";

export interface MembershipServiceOptions {
  readonly store: StoreAccess;
  readonly managers: ManagerList;
  readonly logger: Logger;
  /** The newest format that the replicated state has needed. */
  readonly stateFormat: () => number;
}

export class MembershipService {
  readonly #options: MembershipServiceOptions;

  constructor(options: MembershipServiceOptions) {
    this.#options = options;
  }

  /**
   * @throws NotFoundError, FailedPreconditionError if the node has the worker role or cannot read the
   *   state, MemberRemovedError if the member in the request was removed.
   */
  async join(request: JoinRaftRequest, caller: Caller): Promise<JoinRaftResponse> {
    const { nodeId } = authenticatedNode(caller);
    const { stateFormat = STATE_FORMAT } = request;
    if (stateFormat < this.#options.stateFormat())
      throw new FailedPreconditionError(
        "the state of this cluster was written by a newer release of Skep; update this host before it becomes a manager",
      );
    const address = formatHostPort({ host: request.host || caller.address, port: request.port });
    const { store } = this.#options;
    const setManager = (tx: Transaction): JoinRaftResponse => {
      const memberId = request.memberId ?? nextMemberId(tx.view);
      this.#setManager(tx, nodeId, { memberId, address }, request.memberId);
      return joinResponse(tx.view, nodeId);
    };
    const once =
      request.requestId === undefined
        ? undefined
        : {
            requestId: `join-raft/${nodeId}/${request.requestId}`,
            replay: (): JoinRaftResponse => joinResponse(store.committed, nodeId),
          };
    const response = await store.update(setManager, once);
    this.#options.logger.info(
      { nodeId, ...response.self },
      "a manager joined or changed its address",
    );
    return response;
  }

  /** @throws FailedPreconditionError if the others would lose their quorum. */
  async leave(_request: object, caller: Caller): Promise<Empty> {
    const { nodeId } = authenticatedNode(caller);
    await this.#options.store.update((tx) => {
      const node = existing(tx, nodeId);
      if (nodeRole(node) !== "manager") return;
      this.checkDemotion(node);
      tx.apply({ kind: "update-node", nodeId, spec: { ...node.spec, Role: "worker" } });
    });
    return {};
  }

  /** @throws FailedPreconditionError with Docker's message. */
  checkDemotion({ manager }: Node): void {
    const { voters, reachableVoters } = this.#options.managers;
    if (manager !== undefined)
      checkRemovalKeepsQuorum(manager.memberId as MemberId, voters, reachableVoters);
  }

  #setManager(
    tx: Transaction,
    nodeId: NodeId,
    manager: KnownMember,
    currentId: MemberId | undefined,
  ): void {
    const present = existing(tx, nodeId).manager;
    if (currentId !== undefined && present?.memberId !== currentId) {
      throw new MemberRemovedError(`${currentId} was removed from the raft group`);
    }
    if (currentId === undefined && nodeRole(existing(tx, nodeId)) !== "manager") {
      throw new FailedPreconditionError(`node ${nodeId} has the worker role`);
    }
    if (present?.memberId === manager.memberId && present.address === manager.address) return;
    tx.apply({ kind: "set-manager", nodeId, manager });
  }
}

/** @throws MemberRemovedError if the node was demoted since it joined */
function joinResponse(view: StoreView, nodeId: NodeId): JoinRaftResponse {
  const self = view.node(nodeId)?.manager;
  if (self === undefined)
    throw new MemberRemovedError(`node ${nodeId} was removed from the raft group`);
  const others = view
    .nodes()
    .filter(({ id }) => id !== nodeId)
    .map(({ manager }) => manager)
    .filter((manager) => manager !== undefined);
  return { self: knownMember(self), others: others.map(knownMember) };
}

function knownMember({ address, memberId }: NonNullable<Node["manager"]>): KnownMember {
  return { memberId: memberId as MemberId, address };
}

function existing({ view }: Transaction, nodeId: NodeId): Node {
  const node = view.node(nodeId);
  if (node === undefined) throw new NotFoundError("node", nodeId);
  return node;
}
