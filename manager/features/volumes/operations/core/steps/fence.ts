/**
 * Ends the leases of copies that a replacement gives up while their primary is out of reach. The standby and the leader
 * each count from their own last grant, so the two waits overlap although they are planned one after the other.
 */
import { MINUTE_MS } from "../../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { isDown } from "../../../../../../shared/model/node.js";
import { fail, firstStep, waitUpTo } from "../../../../../leader/operations/core/step.js";
import type { Revoking } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { volumeOf } from "../copies.js";
import { attempt, change, orderEffect, perform, type Step } from "../step.js";
import type { RunWithParts } from "./parts.js";
import { hasLostPrimary, type Lease, leaseOf, provesFence } from "./standby-moment.js";

const FENCING = "waiting until the lost node is fenced";

/** The name of the step whose result has the moments of a node that takes over without a fence. */
export const UNFENCED_STEP = "moments";

/** Undefined once the standbys that can be reached no longer renew the leases. @throws FailedPreconditionError */
export function untilTakenOver(run: RunWithParts<Revoking>): Step | undefined {
  const { nodeId, parts } = run;
  const leases = lostLeases(run);
  if (isUnfenced(run))
    return revoke(run, leases) ?? perform(run, UNFENCED_STEP, { kind: "moments", nodeId });
  for (const { key } of parts.filter(({ source }) => source === "standby"))
    if (!leases.some((lease) => lease.key === key && lease.standbyId === nodeId))
      fail(`the standby of volume ${key} has changed meanwhile`);
  return revoke(run, leases);
}

/** Only a user starts a moment that proves no fence. The leases that exist are ended all the same. */
function isUnfenced({ nodeId, operation, parts, view }: RunWithParts<Revoking>): boolean {
  const node = view.node(nodeId);
  return (
    operation.operation === "revert" &&
    parts.some(({ key, source }) => source === "standby" && !provesFence(node, volumeOf(view, key)))
  );
}

function revoke(run: RunWithParts<Revoking>, leases: readonly Lease[]): Step | undefined {
  const { operation } = run;
  if (leases.length === 0) return undefined;
  const { revokes } = operation;
  if (revokes === undefined)
    return change({ operation: { ...operation, revokes: leases.map(({ leaseId }) => leaseId) } });
  const unrevoked = leases.find(({ leaseId }) => !revokes.includes(leaseId));
  if (unrevoked) fail(`the standby of volume ${unrevoked.key} has changed meanwhile: try again`);
  const standbyIds = new Set(leases.map(({ standbyId }) => standbyId));
  return firstStep(standbyIds, (standbyId) => takeOver(run, standbyId, leases));
}

/** Undefined once no grant of any leader is left. */
export function untilLeasesEnd(run: RunWithParts<Revoking>): Step | undefined {
  const { revokes: leaseIds } = run.operation;
  if (leaseIds === undefined || lostLeases(run).length === 0) return undefined;
  return perform(run, "end of leases", { kind: "end-of-leases", leaseIds }, FENCING);
}

/** The name of the step whose result has the standby's moment. */
export function takeOverStep(standbyId: NodeId): string {
  return `take over ${standbyId}`;
}

function takeOver(
  run: RunWithParts<Revoking>,
  standbyId: NodeId,
  leases: readonly Lease[],
): Step | undefined {
  const { operation, parts, view } = run;
  const name = takeOverStep(standbyId);
  const volumes = leases
    .filter((lease) => lease.standbyId === standbyId)
    .map(({ copyId, key, leaseId }) => ({ key, copyId, leaseId }));
  const effect = orderEffect(standbyId, { kind: "take-over", revokedBy: operation.id, volumes });
  const isSource = standbyId === run.nodeId && parts.some(({ source }) => source === "standby");
  if (isSource && !isUnfenced(run)) return perform(run, name, effect, FENCING);
  // A standby that is lost too, or has no moment, must not keep the other sources from being used.
  const node = view.node(standbyId);
  if (node === undefined || isDown(node)) return undefined;
  if (node.status.state === "ready" || run.results.has(name))
    return attempt(run, name, effect, FENCING);
  return waitUpTo(run, name, MINUTE_MS) ?? attempt(run, name, effect, FENCING);
}

function lostLeases({ parts, view }: RunWithParts): readonly Lease[] {
  return parts
    .map(({ key }) => volumeOf(view, key))
    .filter((volume) => hasLostPrimary(view, volume))
    .map(leaseOf)
    .filter((lease) => lease !== undefined);
}
