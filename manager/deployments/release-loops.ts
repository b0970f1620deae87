/** The leader's loops for the releases of stacks. */
import type { LeaderLoop } from "../loops/leader-loops.js";
import { OperationKeeper } from "../operations/operation-keeper.js";
import { LeaseKeeper } from "../releases/lease-keeper.js";
import type { StoreAccess } from "../store/store-access.js";
import { type DeploymentOptions, Deployments } from "./deployments.js";

export function releaseLoops(
  options: DeploymentOptions & { readonly store: StoreAccess },
): LeaderLoop[] {
  return [new LeaseKeeper(options), new OperationKeeper(new Deployments(options), options)];
}
