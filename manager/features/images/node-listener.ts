/**
 * Serves the registry to other nodes, on bulk connections, and decides what each of them may do.
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Socket } from "node:net";

import { MINUTE_MS } from "../../../shared/core/time.js";
import { PermissionDeniedError } from "../../../shared/errors/cluster-error.js";
import type { AuditedClient } from "../../../shared/model/audit-entry.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { StoreReader } from "../../store/store-access.js";
import { mayRead } from "./core/image-use.js";
import { isDigest } from "./core/manifest.js";
import { PEER_REPOSITORY, type RegistryRoute } from "./core/registry-route.js";
import type { Registry, RegistryCaller } from "./registry.js";

/** A host that is lost closes no connection. */
const SILENCE_LIMIT_MS = 2 * MINUTE_MS;

/** A client has asked a node to push an image of its engine under this name. */
export interface PushGrant {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly client: AuditedClient;
}

export interface NodeListenerOptions {
  readonly registry: Registry;
  readonly store: StoreReader;
  readonly catchUp: () => Promise<void>;
}

export class NodeListener {
  readonly #options: NodeListenerOptions;
  readonly #server = createServer({ requestTimeout: 0 });
  readonly #nodes = new WeakMap<Socket, NodeId>();
  readonly #grants = new Set<PushGrant>();

  constructor(options: NodeListenerOptions) {
    this.#options = options;
    this.#server.timeout = SILENCE_LIMIT_MS;
    this.#server.on("request", (request, response) => {
      const nodeId = this.#nodes.get(request.socket);
      if (nodeId !== undefined) this.handle(request, response, nodeId);
    });
  }

  accept(socket: Socket, nodeId: NodeId): void {
    this.#nodes.set(socket, nodeId);
    this.#server.emit("connection", socket);
  }

  handle(request: IncomingMessage, response: ServerResponse, nodeId: NodeId): void {
    const authorize = async (route: RegistryRoute): Promise<RegistryCaller> => {
      const ask = (): RegistryCaller | undefined => this.#callerOf(nodeId, route, request.method);
      // The node may have got a task or a role since the last change that this manager knows.
      const caller = ask() ?? (await this.#options.catchUp().then(ask));
      if (caller !== undefined) return caller;
      throw new PermissionDeniedError(`node ${nodeId} has no task that needs this image`);
    };
    this.#options.registry.handle(request, response, { authorize });
  }

  /** @returns a function that ends the grant */
  grant(grant: PushGrant): () => void {
    this.#grants.add(grant);
    return () => this.#grants.delete(grant);
  }

  #callerOf(nodeId: NodeId, route: RegistryRoute, method = ""): RegistryCaller | undefined {
    const view = this.#options.store.committed;
    const { action, reference, repository } = route;
    const isManager = view.node(nodeId)?.manager !== undefined;
    const isRead = ["read-blob", "read-manifest", "list-referrers"].includes(action);
    if (action === "copy") return isManager ? { nodeId } : undefined;
    if (isManager && repository === PEER_REPOSITORY && action.endsWith("-upload"))
      return { nodeId };
    if (isRead && (isManager || mayRead(view, nodeId, reference))) return { nodeId };
    if (action === "list-referrers" || action === "list-tags") return undefined;
    const isTagged = action === "write-manifest" && !isDigest(reference);
    const covers = ({ name }: PushGrant): boolean =>
      isTagged ? name === `${repository}:${reference}` : name.startsWith(`${repository}:`);
    const grant = [...this.#grants].find((granted) => granted.nodeId === nodeId && covers(granted));
    // A push only asks which blobs exist.
    return grant === undefined || method === "GET" ? undefined : { nodeId, client: grant.client };
  }
}
