/**
 * Restores an earlier revision of a service. The old template becomes a new revision: the tasks of
 * the rollback can be distinguished from older ones, and the history shows when it happened.
 */
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { compareRevisions, type Revision } from "../../../../../shared/model/revision.js";
import { isJob, type PreviousService, type Service } from "../../../../../shared/model/service.js";
import type { StoreView } from "../../../../store/core/view.js";

export interface RestoredRevision {
  readonly revision: number;
  readonly newRevision?: Revision;
}

type RevisionMetadata = Pick<Revision, "createdAtMs" | "by">;

/**
 * If the service already runs that template it keeps its revision, except for a job, for which each
 * run is a revision.
 */
export function restoreRevision(
  view: StoreView,
  service: Service,
  target: PreviousService["revision"],
  metadata: RevisionMetadata,
): RestoredRevision {
  const past = view.revision(service.id, target);
  const present = view.revision(service.id, service.revision);
  if (past === undefined) return { revision: target };
  if (!isJob(service.frame) && compareRevisions(past, present) === "none")
    return { revision: service.revision };
  const number = nextRevision(view, service.id, service.revision);
  const { by: _, ...same } = past;
  return { revision: number, newRevision: { ...same, ...metadata, number, rollbackOf: target } };
}

/** The newest revisions are always kept, so the next number was never used. */
export function nextRevision(view: StoreView, id: ServiceId, present: number): number {
  const newest = view.revisions(id).at(-1)?.number ?? present;
  return Math.max(newest, present) + 1;
}
