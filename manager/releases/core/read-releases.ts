/** Finds the releases of stacks, and what they keep from being collected. */
import type { Release } from "../../../shared/docker-api/release.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { listRecords } from "../../records/core/read-records.js";
import type { StoreView } from "../../store/core/view.js";

export function releaseKey({ Number, Stack }: Pick<Release, "Number" | "Stack">): string {
  return `${Stack}/${Number}`;
}

/** Oldest first, without the running deployment. */
export function releaseRecords(view: StoreView, stack: string): StoredRecord<"release">[] {
  return listRecords(view, "release")
    .filter(({ facts }) => facts.release.Stack === stack)
    .sort((a, b) => a.facts.release.Number - b.facts.release.Number);
}

/** Oldest first, without the running deployment. */
export function releasesOf(view: StoreView, stack: string): Release[] {
  return releaseRecords(view, stack).map(({ facts }) => facts.release);
}

export function allReleases(view: StoreView): Release[] {
  return listRecords(view, "release").map(({ facts }) => facts.release);
}

/** The service, and the services whose `depends_on` leads to it. Any stored release may have started a job that still runs. */
export function withReleasedDependents(view: StoreView, stack: string, name: string): string[] {
  const names = new Set([name]);
  for (const { Source } of releasesOf(view, stack))
    for (const { DependsOn, Name } of Source?.Services ?? [])
      if (DependsOn.some((dependency) => names.has(dependency.Name))) names.add(Name);
  return [...names];
}
