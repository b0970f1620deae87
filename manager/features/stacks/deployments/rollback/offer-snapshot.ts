/** Adds the snapshot of its target's data to the plan of a rollback. */
import type { Release, RollbackPlan } from "../../../../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { type ApiClient, requireRole } from "../../../../api/access/core/api-client.js";
import { moveCommand } from "../../../../scheduling/volumes/core/lookup/advice.js";
import { currentCopy } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import { liveNodeOf } from "../../../volumes/operations/core/copies.js";
import { oneOfEachGroup } from "../../../volumes/records/core/volume-group.js";
import { snapshotFor, snapshotOnAnyNode } from "../plan/core/snapshots.js";

interface Request {
  readonly client: ApiClient;
  readonly target: Release;
  readonly restoresData?: boolean;
}

/** @throws FailedPreconditionError, PermissionDeniedError the request asks for a restore that cannot take place */
export function offerSnapshot(
  view: StoreView,
  { client, restoresData = false, target }: Request,
): Pick<RollbackPlan, "Snapshot"> {
  if (restoresData) requireRole(client, "admin", "restoring the data");
  const snapshot = snapshotFor(view, target);
  if (snapshot === undefined && restoresData)
    throw new FailedPreconditionError(
      `stack ${target.Stack} has no whole snapshot of the data of release ${target.Number} on the nodes of its volumes, so the rollback has changed nothing${adviseWithoutSnapshot(view, target)}`,
    );
  if (snapshot === undefined) return {};
  return {
    Snapshot: {
      Release: snapshot.release,
      TakenAt: new Date(snapshot.atMs).toISOString(),
      Volumes: snapshot.copies.map(({ volume }) => volume.key),
      IsRestored: restoresData,
    },
  };
}

/** A takeover or a move leaves the snapshots on the former host. The advice begins with its separator. */
function adviseWithoutSnapshot(view: StoreView, target: Release): string {
  const snapshot = snapshotOnAnyNode(view, target);
  const left = (snapshot?.copies ?? []).filter(
    ({ copy, volume }) => copy.nodeId !== currentCopy(volume)?.nodeId,
  );
  if (snapshot === undefined || left.length === 0) return describeMissingSnapshot(view, target);
  const places = left.map(({ copy }) => `${copy.name} on ${copy.hostname}`);
  const absent = left.find(({ copy }) => liveNodeOf(view, copy) === undefined);
  const wait = absent === undefined ? "" : `wait until ${absent.copy.hostname} is back, `;
  const keys = left.map(({ volume }) => volume.key);
  const named = oneOfEachGroup(view, keys);
  const moves = left
    .filter(({ volume }) => named.includes(volume.key))
    .map(({ copy, volume }) => moveCommand(view, volume, copy.hostname));
  return `. The snapshot before release ${snapshot.release} is in ${places.join(", ")}. To restore it, ${wait}move the volumes back with ${moves.join(" and ")}, and repeat the rollback`;
}

/** A restore uses its snapshot up. So a rollback at the end of the history may have done what the user asks for. */
function describeMissingSnapshot(view: StoreView, target: Release): string {
  const wanted = target.RollbackOf ?? target.Number;
  for (const release of releasesOf(view, target.Stack).toReversed()) {
    if (release.RollbackOf !== wanted) break;
    if (release.HasRestoredData === true)
      return `: release ${release.Number} has already restored that snapshot`;
  }
  return ": see `skep volume ls`, or restore a backup";
}
