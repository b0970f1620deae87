/** The leader's loops for the releases of stacks. */
import { newId } from "../../../../shared/model/ids.js";
import type { LeaderLoop, LoopContext } from "../../../leader/loops/loop.js";
import { OperationKeeper } from "../../../leader/operations/operation-keeper.js";
import { ROUTERS } from "../../routes/memory.js";
import { leaseKeeper } from "../releases/lease-keeper.js";
import { watchLoops } from "../releases/watch/watch.js";
import { explainFailure } from "./ask-nodes.js";
import { type DeploymentOptions, Deployments } from "./deployments.js";
import { failWatchedRelease, retryRelease } from "./undo-release.js";

export function releaseLoops(options: DeploymentOptions & LoopContext): LeaderLoop[] {
  return [
    leaseKeeper(options),
    new OperationKeeper(new Deployments(options), options),
    ...watchLoops({
      ...options,
      traffic: () => options.manager.memory.find(ROUTERS)?.traffic,
      explain: (failure, signal) => explainFailure(options, failure, signal),
      onFailed: (tx, failed) => failWatchedRelease(tx, failed, newId(options.random)),
      retryRelease: (tx, { Number: number, Stack: stack }, by) =>
        retryRelease(tx, { stack, id: newId(options.random), by }, number),
    }),
  ];
}
