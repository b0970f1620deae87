/** Finds the services that a deployment or a rollback has left unfinished because of a fault, and names that fault. */
import type { Release } from "../../../../../shared/docker-api/release.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { goesBack } from "../../../../../shared/model/release.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { DeploymentFailure, OutsideCause } from "../../../../../shared/records/deployment.js";
import type { UnfinishedRelease } from "../../../../../shared/records/releases.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { mayHaveMigrated, waitsToMigrate } from "../../releases/core/migrations.js";
import { servicesToWatch } from "../../releases/watch/core/watched-services.js";
import { awaitedHost } from "./lost-hosts.js";

/** The former version then runs on the newer data, and only a user can change that. */
const DATA_NOT_RESTORED: OutsideCause = {
  reason: "its data was not restored",
  remedy: "that cause is removed",
};

export function unfinishedPart(
  view: StoreView,
  release: Release,
  failure: DeploymentFailure | undefined,
  atMs: number,
): UnfinishedRelease | undefined {
  // An undo has a problem of its own.
  if (release.UndoOf !== undefined) return undefined;
  const unjudged = goesBack(release) ? [] : unjudgedServices(view, release, atMs);
  const byCause = failedPart(release, failure, unjudged);
  // A migration that may have changed the data matters more than a missing watch.
  if (byCause?.services.some((name) => mayHaveMigrated(view, name)) === true) return byCause;
  const host = servicesOf(view, release.Stack)
    .map((service) => awaitedHost(view, service))
    .find((node) => node !== undefined);
  if (host !== undefined && unjudged.length > 0)
    return { host: nodeHostname(host), services: unjudged };
  return byCause;
}

/** The failure of a route or of a restore names no service, so all servers of the release count. */
function failedPart(
  release: Release,
  failure: DeploymentFailure | undefined,
  unjudged: readonly string[],
): UnfinishedRelease | undefined {
  const lacksData = release.Data !== undefined && release.HasRestoredData !== true;
  const cause = failure?.outsideCause ?? (lacksData ? DATA_NOT_RESTORED : undefined);
  if (cause === undefined) return undefined;
  const { services = [] } = failure ?? {};
  const servers = release.Services.filter(({ RunsOnce }) => RunsOnce !== true);
  const failed = services.length > 0 ? services : servers.map(({ Name }) => Name);
  return { cause, services: [...new Set([...failed, ...unjudged])] };
}

/** New versions start when their host returns, and no deployment judges them then. */
function unjudgedServices(view: StoreView, release: Release, atMs: number): string[] {
  const migrations = servicesOf(view, release.Stack)
    .filter((service) => waitsToMigrate(view, service, Date.parse(release.StartedAt)))
    .map(({ frame }) => serviceName(frame));
  const watched = servicesToWatch(view, release, undefined, atMs).map(({ name }) => name);
  return [...migrations, ...watched];
}
