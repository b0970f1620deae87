/** Finds what a fault has left undone of a deployment or a rollback that has ended, and is not undone. */
import type { Release } from "../../../../../shared/docker-api/release.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { goesBack } from "../../../../../shared/model/release.js";
import { isRouted } from "../../../../../shared/model/route.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { DeploymentFailure } from "../../../../../shared/records/deployment.js";
import type { UnfinishedRelease } from "../../../../../shared/records/releases.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { waitsToMigrate } from "../../releases/core/migrations.js";
import { servicesToWatch } from "../../releases/watch/core/watched-services.js";
import { awaitedHost } from "./lost-hosts.js";

export function unfinishedPart(
  view: StoreView,
  release: Release,
  failure: DeploymentFailure | undefined,
  atMs: number,
): UnfinishedRelease | undefined {
  // An undo has a problem of its own.
  if (release.UndoOf !== undefined) return undefined;
  const unjudged = goesBack(release) ? [] : unjudgedServices(view, release, atMs);
  const host = servicesOf(view, release.Stack)
    .map((service) => awaitedHost(view, service))
    .find((node) => node !== undefined);
  if (host !== undefined && unjudged.length > 0)
    return { host: nodeHostname(host), services: unjudged };
  if (failure?.outsideCause === undefined) return undefined;
  const failed = failure.services.length > 0 ? failure.services : routedServices(view, release);
  return { cause: failure.outsideCause, services: [...new Set([...failed, ...unjudged])] };
}

/** The failure of a route names no service. */
function routedServices(view: StoreView, { Stack }: Release): string[] {
  return servicesOf(view, Stack)
    .filter(({ frame }) => isRouted(frame))
    .map(({ frame }) => serviceName(frame));
}

/** New versions start when their host returns, and no deployment judges them then. */
function unjudgedServices(view: StoreView, release: Release, atMs: number): string[] {
  const migrations = servicesOf(view, release.Stack)
    .filter((service) => waitsToMigrate(view, service, Date.parse(release.StartedAt)))
    .map(({ frame }) => serviceName(frame));
  const watched = servicesToWatch(view, release, undefined, atMs).map(({ name }) => name);
  return [...migrations, ...watched];
}
