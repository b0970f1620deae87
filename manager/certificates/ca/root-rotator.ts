/**
 * The leader's loop that ends a rotation of the root: once every node has a certificate from the
 * next root, that one alone is trusted, and join tokens with its digest replace the former ones.
 */
import type { Cluster } from "../../../shared/model/cluster.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import { nodesToRotate, successor } from "./core/root-rotation.js";
import { newJoinTokens } from "./join-tokens.js";
import { clusterTlsInfo } from "./tls-info.js";

export interface RootRotatorOptions extends LoopContext {
  /** Must be cryptographically secure. */
  readonly random: Random;
}

export function rootRotator(options: RootRotatorOptions): Loop {
  const isRotating = (): boolean => options.store.committed.cluster()?.rootRotation !== undefined;
  return {
    name: "root rotator",
    wakesOn: ({ type }) => (type === "node" || type === "cluster") && isRotating(),
    pass: () => finishIfDone(options),
  };
}

async function finishIfDone({ logger, random, store }: RootRotatorOptions): Promise<void> {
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
