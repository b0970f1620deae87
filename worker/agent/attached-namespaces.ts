/**
 * Programs the network namespaces of containers that a user attached, as for tasks, once per
 * container process. Runs in the background because it waits for the host's network; removing a
 * container waits until its programming has ended.
 */
import type { TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { AttachedContainer } from "../engine/docker/attached-containers.js";
import type { NetworkPlane } from "../network/network-plane.js";

interface Programming {
  /** The process id and the networks that were programmed. */
  readonly key: string;
  readonly controller: AbortController;
  readonly done: Promise<void>;
}

export class AttachedNamespaces {
  readonly #plane: NetworkPlane;
  readonly #logger: Logger;
  readonly #programmed = new Map<TaskId, Programming>();

  constructor(plane: NetworkPlane, logger: Logger) {
    this.#plane = plane;
    this.#logger = logger;
  }

  /** The attachments that have been programmed. */
  ids(): readonly TaskId[] {
    return [...this.#programmed.keys()];
  }

  /** Programs the namespace if the container's process or networks have changed. */
  async sync(container: AttachedContainer, node: NodeNetworks): Promise<void> {
    const { attachmentId: id, networks, pid } = container;
    const networkIds = networks.map(({ networkId }) => networkId).sort();
    const key = `${pid} ${networkIds.join()}`;
    const before = this.#programmed.get(id);
    if (before?.key === key) return;
    await this.#abort(id);
    // The same namespace has another interface after `docker network connect`: program it again.
    if (before !== undefined || pid === 0) this.#plane.taskEnded(id);
    if (pid === 0) return;
    const controller = new AbortController();
    const done = this.#program(container, networkIds, node, controller.signal).catch(
      (cause: unknown) => {
        if (controller.signal.aborted) return;
        this.#programmed.delete(id); // retried by the next reconciliation
        this.#logger.warn(
          { taskId: id, error: cause },
          "cannot program the container's network namespace",
        );
      },
    );
    this.#programmed.set(id, { key, controller, done });
  }

  /** Releases everything that the attachment used. */
  async remove(id: TaskId): Promise<void> {
    await this.#abort(id);
    await this.#plane.removeTask(id);
  }

  /** Aborts pending work; what has been programmed stays in place. */
  async close(): Promise<void> {
    await Promise.all(this.ids().map((id) => this.#abort(id)));
  }

  async #abort(id: TaskId): Promise<void> {
    const programmed = this.#programmed.get(id);
    if (programmed === undefined) return;
    programmed.controller.abort(new Error("the container has changed"));
    await programmed.done;
    this.#programmed.delete(id);
  }

  async #program(
    { attachmentId: taskId, pid, resolvers }: AttachedContainer,
    networkIds: readonly string[],
    node: NodeNetworks,
    signal: AbortSignal,
  ): Promise<void> {
    // The container's own resolver list includes the cluster's DNS server: forwarding to it would
    // loop.
    const clusterResolvers = new Set(
      node.networks.flatMap(({ subnets }) => subnets.map(({ gateway }) => gateway)),
    );
    const names = {
      resolvers: resolvers.filter((resolver) => !clusterResolvers.has(resolver)),
      search: [],
      options: [],
    };
    await this.#plane.prepare({ taskId, networkIds }, names, signal);
    await this.#plane.waitUntilProgrammed(taskId, pid, signal);
  }
}
