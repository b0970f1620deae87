/** Adds the snapshot of its target's data to the plan of a rollback. */
import type { Release, RollbackPlan } from "../../../../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { type ApiClient, requireRole } from "../../../../api/access/core/api-client.js";
import type { StoreView } from "../../../../store/core/view.js";
import { snapshotFor } from "../plan/core/snapshots.js";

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
      `stack ${target.Stack} has no whole snapshot of the data of release ${target.Number} on the nodes of its volumes, so the rollback has changed nothing: see \`skep volume ls\`, or restore a backup`,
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
