/**
 * Publishes how to join the cluster, for `skepd --join-from` on other hosts: the leader writes the
 * join documents whenever the managers or the join tokens change.
 */
import { parseJoinToken } from "../../manager/certificates/ca/core/join-token.js";
import type { Manager } from "../../manager/manager.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { NODE_ROLES } from "../../shared/model/node.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { founderId, removeFounderId } from "./founder-id.js";
import { formatJoinDocument, parseJoinDocument, publisherOf } from "./sources/join-document.js";
import type { JoinSource } from "./sources/join-source.js";

export interface JoinPublisherOptions {
  readonly source: JoinSource;
  readonly manager: () => Pick<Manager, "managers" | "managerStatus" | "store"> | undefined;
  readonly nodeId: () => NodeId | undefined;
  readonly dataDir: string;
  readonly hostname: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A check only compares values in memory, so it can be frequent. */
const CHECK_PERIOD_MS = 1_000;
/** Publishing starts a program or writes to a shared folder, so it is retried less often. */
const RETRY_MS = 30_000;

export class JoinPublisher {
  readonly #options: JoinPublisherOptions;
  /** What this manager has published since it became the leader. */
  #published: readonly string[] = [];
  #problem = "";

  constructor(options: JoinPublisherOptions) {
    this.#options = options;
  }

  /** @throws the signal's reason once it is aborted */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger, source } = this.#options;
    for (;;) {
      let delayMs = CHECK_PERIOD_MS;
      try {
        await this.#publish(signal);
        this.#problem = "";
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof ClusterError)) throw error;
        const { message: reason } = error;
        if (reason !== this.#problem)
          logger.warn({ source: source.name, reason }, "cannot publish how to join; retrying");
        this.#problem = reason;
        delayMs = RETRY_MS;
      }
      await clock.sleep(delayMs, signal);
    }
  }

  /** Does nothing unless this manager leads and something has changed. @throws ClusterError */
  async #publish(signal: AbortSignal): Promise<void> {
    const { dataDir, logger, source } = this.#options;
    const documents = this.#documents();
    if (documents.length === 0) this.#published = [];
    if (documents.join() === this.#published.join() || !(await source.isWritable())) return;
    await this.#checkOwner(signal);
    for (const [index, role] of NODE_ROLES.entries()) {
      await source.write(role, documents[index] ?? "", signal);
    }
    this.#published = documents;
    await removeFounderId(dataDir);
    logger.info({ source: source.name }, "published how to join this cluster");
  }

  /** Returns the documents in the order of the roles, and none on a follower. */
  #documents(): readonly string[] {
    const manager = this.#options.manager();
    const nodeId = this.#options.nodeId();
    const cluster = manager?.store.committed.cluster();
    if (manager === undefined || nodeId === undefined || cluster === undefined) return [];
    if (manager.managerStatus(nodeId)?.leader !== true) return [];
    const managers = manager.managers.map(({ address }) => address).filter(Boolean);
    const { id: clusterId, joinTokens } = cluster;
    return NODE_ROLES.map((role) =>
      formatJoinDocument({ clusterId, managers, token: joinTokens[role] }, role),
    );
  }

  /**
   * A document without the id of its cluster is recognized by the root certificate in its token, or,
   * as that may have been rotated, by a manager's address.
   */
  #isOwn(document: Uint8Array): boolean {
    const manager = this.#options.manager();
    const cluster = manager?.store.committed.cluster();
    if (manager === undefined || cluster === undefined) return false;
    const { managers, token } = parseJoinDocument(document, this.#options.source.name, "worker");
    const publisher = publisherOf(document);
    if (publisher !== undefined) return publisher === cluster.id;
    return (
      parseJoinToken(token).digest === parseJoinToken(cluster.joinTokens.worker).digest ||
      manager.managers.some(({ address }) => managers.includes(address))
    );
  }

  /** This check keeps the documents of another cluster from being replaced. */
  async #checkOwner(signal: AbortSignal): Promise<void> {
    const { dataDir, source } = this.#options;
    const present = await source.read("worker", signal);
    if (present !== undefined) {
      if (this.#isOwn(present)) return;
      throw new FailedPreconditionError(`${source.name} belongs to another cluster`);
    }
    const id = await founderId(dataDir, this.#options);
    const chosen = (await source.claim(id, signal)) ?? id;
    if (chosen === id) return;
    throw new FailedPreconditionError(
      `${source.name} has no join documents, and has chosen ${chosen} to create a cluster: ` +
        "remove that choice if no other cluster uses this source",
    );
  }
}
