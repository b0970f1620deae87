/** Stores what a deployment does with the volumes of its stack. */
import type { LogLine, Operation } from "../../../../shared/docker-api/operation.js";
import type { DeploymentState } from "../../../../shared/records/deployment.js";
import { allVolumes } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { chooseNode, firstKey } from "../../volumes/operations/core/nodes/choose-node.js";
import { asDiscarded } from "../../volumes/operations/core/steps/release-snapshots.js";
import { cancelOperation, storeOperation } from "../../volumes/operations/requests.js";
import { putVolume } from "../../volumes/records/write-volumes.js";
import { leaseOf } from "../releases/deployments.js";
import { type Actor, applyAction } from "./apply-action.js";
import type { DataWrites, DeploymentEnding } from "./core/deployment-step.js";
import { isBeingTaken } from "./plan/core/snapshots.js";

/** @throws ClusterError */
export function writeData(tx: Transaction, actor: Actor, writes: DataWrites): LogLine[] {
  const { begun, release, releasedMove, sharers = [], volumes = [] } = writes;
  const log = sharers.flatMap((service) =>
    applyAction(tx, actor, { kind: "deploy-service", service }),
  );
  if (releasedMove !== undefined) {
    // If the node has no room for the new specs any more, they are not written.
    chooseNode(tx.view, releasedMove);
    storeOperation(tx, releasedMove);
  }
  if (begun !== undefined) storeOperation(tx, begun);
  for (const volume of volumes) putVolume(tx, volume);
  if (release !== undefined) {
    const lease = leaseOf(tx.view, actor);
    updateRecord<"deployment">(tx, lease, { release: { ...lease.facts.release, ...release } });
  }
  return log;
}

/** Gives up a snapshot that is not finished, and the moves that must not outlast the deployment. */
export function abandonDataWork(
  tx: Transaction,
  { ID: id }: Operation,
  state: DeploymentState,
  { outcome }: DeploymentEnding,
): void {
  for (const begun of state.moves ?? []) {
    const move = findRecord(tx.view, "volume-operation", begun.id)?.facts;
    // After a failure, a move would go on waiting for the new version to start, and keep the undo from the volumes.
    if (move?.operation === "move" && (move.awaitedBy !== undefined || outcome === "failed"))
      cancelOperation(tx, firstKey(move));
  }
  if (state.snapshot !== "taking") return;
  for (const volume of allVolumes(tx.view)) {
    if (!volume.copies.some((copy) => isBeingTaken(copy, id))) continue;
    const copies = volume.copies.map((copy) => (isBeingTaken(copy, id) ? asDiscarded(copy) : copy));
    putVolume(tx, { ...volume, copies });
  }
}
