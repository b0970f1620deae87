/** Decides which services a watch covers, and which other services they may need. */
import type { Release } from "../../../../../../shared/docker-api/release.js";
import { overlayTargets } from "../../../../../../shared/model/network.js";
import { hasFailed } from "../../../../../../shared/model/release.js";
import { isRouted } from "../../../../../../shared/model/route.js";
import { isScheduled } from "../../../../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { WATCH } from "../../../../../../shared/model/settings/table/watch.js";
import { STACK_LABEL } from "../../../../../../shared/model/stack.js";
import type { WatchedService, WatchState } from "../../../../../../shared/records/watch.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { releasesOf } from "../../../../../store/records/core/read-releases.js";
import { runsOnce } from "../../core/migrations.js";

/** @param earlier the watch that this release cuts short. Its services are watched for the rest of their time. */
export function servicesToWatch(
  view: StoreView,
  release: Release,
  earlier: WatchState | undefined,
  atMs: number,
): WatchedService[] {
  const former = releasesOf(view, release.Stack).findLast(
    (other) => other.Number < release.Number && wasLive(other),
  );
  const watched: WatchedService[] = [];
  for (const service of servicesOf(view, release.Stack)) {
    const name = serviceName(service.frame);
    const durationMs = WATCH.read(service.frame.Labels).duration;
    if (durationMs === 0 || !keepsRunning(view, service)) continue;
    if (isChanged(service, former, release)) {
      watched.push({
        name,
        changedIn: release.Number,
        durationMs,
        ...(former && { former: former.Number }),
      });
      continue;
    }
    const inherited = earlier?.services.find((other) => other.name === name);
    // The first release creates every service, also the database that later ones only depend on.
    if (earlier === undefined || inherited?.former === undefined) continue;
    const leftMs = earlier.sinceMs + inherited.durationMs - atMs;
    if (leftMs > 0) watched.push({ ...inherited, durationMs: leftMs });
  }
  return watched;
}

/** Whether the stack has services of a failed release. An undo may have kept some of them. */
export function hasFailedVersion(release: Release): boolean {
  return hasFailed(release) || release.Keeps !== undefined;
}

function wasLive(release: Release): boolean {
  return !hasFailedVersion(release) && !release.Services.some(({ HasCanaries }) => HasCanaries);
}

/** Whether a release has changed a service. A change of labels counts only for a routed service: it replaces no task, but can break a route. */
function isChanged({ frame }: Service, former: Release | undefined, release: Release): boolean {
  const before = former?.Services.find(({ Name }) => Name === frame.Name);
  const after = release.Services.find(({ Name }) => Name === frame.Name);
  if (after === undefined || before?.Digest === after.Digest) return false;
  return before?.Revision !== after.Revision || before.Image !== after.Image || isRouted(frame);
}

/** Lists the services of the stack, and those that share a network with it. Networks count because few files declare all dependencies. */
export function relatedServices(view: StoreView, stack: string): Service[] {
  const networksOf = ({ id, revision }: Service): readonly string[] =>
    overlayTargets(view.revision(id, revision)?.template ?? {});
  const networks = new Set(servicesOf(view, stack).flatMap(networksOf));
  return view
    .services()
    .filter(
      (service) =>
        service.frame.Labels?.[STACK_LABEL] === stack ||
        networksOf(service).some((id) => networks.has(id)),
    )
    .filter((service) => keepsRunning(view, service));
}

/** The service's name, and the names of all services whose `depends_on` leads to it. */
export function withDependents({ Source }: Release, name: string): ReadonlySet<string> {
  const names = new Set([name]);
  // The services are in start order, so one pass finds the indirect dependents too.
  for (const service of Source?.Services ?? [])
    if (service.DependsOn.some(({ Name }) => names.has(Name))) names.add(service.Name);
  return names;
}

export function isScaledToZero({ frame }: Service): boolean {
  return frame.Mode?.Replicated?.Replicas === 0;
}

export function keepsRunning(view: StoreView, service: Service): boolean {
  return !isScheduled(service.frame) && !runsOnce(view, service);
}
