/** Finds the stored releases of stacks. */
import type { Release } from "../../../../shared/docker-api/release.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { stackOf } from "../../../../shared/model/stack.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { StoreView } from "../../core/view.js";
import { listRecords } from "./read-records.js";

export function releaseKey({ Number, Stack }: Pick<Release, "Number" | "Stack">): string {
  return `${Stack}/${Number}`;
}

/** Lists the releases of a stack, oldest first. A running deployment has no release yet. */
export function releaseRecords(view: StoreView, stack: string): StoredRecord<"release">[] {
  return listRecords(view, "release")
    .filter(({ facts }) => facts.release.Stack === stack)
    .sort((a, b) => a.facts.release.Number - b.facts.release.Number);
}

/** Lists the releases of a stack, oldest first. A running deployment has no release yet. */
export function releasesOf(view: StoreView, stack: string): Release[] {
  return releaseRecords(view, stack).map(({ facts }) => facts.release);
}

/** Finds the newest release that a deployment or a rollback has made. A release with the outcome `found` does not count. */
export function lastDeployedRecord(
  view: StoreView,
  stack: string,
): StoredRecord<"release"> | undefined {
  return releaseRecords(view, stack).findLast(({ facts }) => facts.release.Outcome !== "found");
}

export function allReleases(view: StoreView): Release[] {
  return listRecords(view, "release").map(({ facts }) => facts.release);
}

/** Whether the release has the service's present revision. */
export function hasVersionOf({ Services }: Release, { frame, revision }: Service): boolean {
  return Services.some(
    ({ Name, Revision }) => Name === serviceName(frame) && Revision === revision,
  );
}

/** Whether the job's last run belongs to a release from which its stack has been rolled back. */
export function isTakenBack(view: StoreView, service: Service): boolean {
  const newest = lastDeployedRecord(view, stackOf(service))?.facts.release;
  return (
    newest?.Migrations?.includes(serviceName(service.frame)) === true &&
    hasVersionOf(newest, service)
  );
}

/** Whether the newest release of the service's stack lists the service as unfinished. */
export function isUnfinished(view: StoreView, service: Service): boolean {
  const newest = lastDeployedRecord(view, stackOf(service))?.facts;
  return (
    newest?.unfinished?.services.includes(serviceName(service.frame)) === true &&
    hasVersionOf(newest.release, service)
  );
}
