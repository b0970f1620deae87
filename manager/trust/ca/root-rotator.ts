/**
 * The leader's loop that ends a rotation of the root: once every node has a certificate from the
 * next root, that one alone is trusted, and join tokens with its digest replace the former ones.
 */
import type { Cluster } from "../../../shared/model/cluster.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import type { StoreAccess } from "../../store/store-access.js";
import { nodesToRotate, successor } from "./core/root-rotation.js";
import { newJoinTokens } from "./join-tokens.js";
import { clusterTlsInfo } from "./tls-info.js";

export interface RootRotatorOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  /** Must be cryptographically secure. */
  readonly random: Random;
  readonly logger: Logger;
}

export class RootRotator implements LeaderLoop {
  readonly name = "root rotator";
  readonly #options: RootRotatorOptions;

  constructor(options: RootRotatorOptions) {
    this.#options = options;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, logger, store } = this.#options;
    const loop = new ControlLoop<"root">({
      name: this.name,
      clock,
      logger: logger.child({ part: this.name }),
      reconcile: () => this.#finishIfDone(),
    });
    const watch = store.watch(({ events }) => {
      if (store.committed.cluster()?.rootRotation === undefined) return;
      if (events.some(({ type }) => type === "node" || type === "cluster")) loop.enqueue("root");
    });
    try {
      loop.enqueue("root");
      await loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  async #finishIfDone(): Promise<void> {
    const { logger, random, store } = this.#options;
    const isDone = (cluster: Cluster | undefined, nodes = store.committed.nodes()): boolean =>
      cluster?.rootRotation !== undefined &&
      nodesToRotate(nodes, clusterTlsInfo(cluster)).length === 0;
    if (!isDone(store.committed.cluster())) return;
    const finished = await store.update((tx) => {
      const cluster = tx.view.cluster();
      const next = cluster?.rootRotation;
      // Another rotation may have replaced this one, or a node joined.
      if (next === undefined || !isDone(cluster, tx.view.nodes())) return false;
      const authority = successor(next);
      const joinTokens = newJoinTokens(authority, random);
      tx.apply({ kind: "update-cluster", authority, joinTokens });
      return true;
    });
    if (finished) logger.info({}, "the root certificate was replaced; the join tokens are new");
  }
}
