/**
 * Would a return to earlier specs put a service back on a volume that lacks later writes?
 * Every kind of rollback asks here. Skep does not see writes, so it counts the time in which a task has served.
 */
import type { Mount } from "../../../../shared/docker-api/mount.js";
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { backupSettingsOf } from "../../../../shared/model/backup-policy.js";
import { canaryRevision } from "../../../../shared/model/canary.js";
import { dataMounts } from "../../../../shared/model/default-order.js";
import {
  type PreviousService,
  type Service,
  serviceName,
} from "../../../../shared/model/service.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import {
  localVolumes,
  volumesAreReplicated,
  volumesStay,
} from "../../../../shared/model/volumes/local-volumes.js";
import type { VolumeWriter } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import {
  canServe,
  hasServed,
  isMounted,
  locationOf,
  presentMounts,
  SERVING_AFTER_MS,
  writtenMounts,
} from "./model/volume-use.js";

export interface EarlierSpec {
  readonly frame: ServiceFrame;
  readonly template: TaskSpec;
}

export interface Rollback {
  readonly specs: readonly EarlierSpec[];
  /** The names of all services to which their data may have moved. */
  readonly services: readonly string[];
  /** When the specs were made. It stands in for a time of leaving that is not on record. */
  readonly specsAtMs: number;
}

/** The time is infinite while the service still has the mount. */
interface Use extends VolumeWriter {
  readonly leftAtMs: number;
}

/** @returns a sentence for each outdated volume, or directory of a host */
export function outdatedVolumes(view: StoreView, rollback: Rollback, atMs: number): string[] {
  const returning = rollback.specs.filter((spec) => regainedMounts(view, spec).length > 0);
  if (returning.length === 0) return [];
  const uses = knownUses(view, rollback.services, atMs);
  return returning.flatMap((spec) => {
    const name = serviceName(spec.frame);
    const sentences: string[] = [];
    for (const mount of regainedMounts(view, spec)) {
      const location = locationOf(mount);
      const successors = new Set([
        ...successorsInService(view, spec, mount, { uses, rollback }),
        ...successorsElsewhere(view, location, { uses, rollback }),
      ]);
      if (successors.size === 0) continue;
      const ownUses = uses.filter(({ service }) => service === name);
      const leftAtMs = lastUseMs(ownUses, location, rollback);
      const since = new Date(leftAtMs < atMs ? leftAtMs : rollback.specsAtMs).toISOString();
      sentences.push(
        `${name} would return to ${location}, which lacks what was written to ${[...successors].sort().join(", ")} since ${since}`,
      );
    }
    return sentences;
  });
}

/** The same for the return of one service to one of its revisions. */
export function outdatedVolumesOfService(
  view: StoreView,
  service: Service,
  { frame, revision }: PreviousService,
  atMs: number,
): string[] {
  const earlier = view.revision(service.id, revision);
  if (earlier === undefined) return [];
  const specs = [{ frame, template: earlier.template }];
  const services = [serviceName(frame)];
  return outdatedVolumes(view, { specs, services, specsAtMs: earlier.createdAtMs }, atMs);
}

/** @throws FailedPreconditionError the rollback would return the service to volumes that lack later writes */
export function checkVolumesAreCurrent(
  view: StoreView,
  service: Service,
  target: PreviousService,
  atMs: number,
): void {
  const outdated = outdatedVolumesOfService(view, service, target, atMs);
  if (outdated.length === 0) return;
  const name = serviceName(service.frame);
  // Only the rollback without a revision also restores the rest of the previous spec.
  const to = target === service.previous ? "" : ` --to ${target.revision}`;
  const lines = [
    `service ${name} has moved its data since revision ${target.revision}, so the rollback has changed nothing:`,
    ...outdated.map((sentence) => `  ${sentence}`),
    "To keep the present data, update the service to the earlier image and settings, and leave its mounts as they are.",
    `To return to the earlier data, run \`skep service rollback --allow-outdated-volumes${to} ${name}\`. No volume is removed.`,
  ];
  throw new FailedPreconditionError(lines.join("\n"));
}

interface Evidence {
  readonly uses: readonly Use[];
  readonly rollback: Rollback;
}

/** The earlier mounts that do not get all writes to their path now. The volume may still be mounted at another path. */
function regainedMounts(view: StoreView, { frame, template }: EarlierSpec): Mount[] {
  const service = view.serviceByName(serviceName(frame));
  const layouts = service === undefined ? [] : [presentMounts(view, service)];
  // Beside canaries, the other tasks have never left their volumes.
  if (service?.previous !== undefined && canaryRevision(service) !== undefined)
    layouts.push(presentMounts(view, { ...service, ...service.previous }));
  const earlier = writtenMounts(frame, template);
  const disposable = disposableVolumes({ frame, template });
  return earlier
    .filter((mount) => !layouts.some((present) => hasKeptPath(mount, earlier, present)))
    .filter(({ Source = "" }) => !disposable.includes(Source));
}

function hasKeptPath(mount: Mount, earlier: readonly Mount[], present: readonly Mount[]): boolean {
  const path = pathOf(mount);
  const added = present.map(pathOf).filter((other) => !earlier.map(pathOf).includes(other));
  if (added.some((other) => other.startsWith(path))) return false;
  return present.some((other) => pathOf(other) === path && locationOf(other) === locationOf(mount));
}

/** The mount's target, with a slash at its end. */
function pathOf({ Target = "" }: Mount): string {
  return Target.endsWith("/") ? Target : `${Target}/`;
}

/** A service whose tasks leave their volumes behind, such as a cache, expects any content in them. */
function disposableVolumes({ frame: { Labels }, template }: EarlierSpec): readonly string[] {
  if (volumesStay(Labels) || volumesAreReplicated(Labels)) return [];
  const policies = backupSettingsOf(Labels);
  return localVolumes(template).filter((source) => !policies.has(source));
}

/** What the service has written to since, and would lose or find at another path. */
function successorsInService(
  view: StoreView,
  { frame, template }: EarlierSpec,
  mount: Mount,
  { rollback, uses }: Evidence,
): string[] {
  const service = view.serviceByName(serviceName(frame));
  const kept = dataMounts(template).map(locationOf);
  const displaced = (service === undefined ? [] : presentMounts(view, service))
    .filter((present) => pathOf(present) === pathOf(mount))
    .map(locationOf)
    .filter((location) => location !== locationOf(mount));
  const ownUses = uses.filter((use) => use.service === serviceName(frame));
  return usedLater(ownUses, locationOf(mount), rollback).filter(
    (location) => !kept.includes(location) || displaced.includes(location),
  );
}

/** What any of the services has written to since, and none would write to afterwards. */
function successorsElsewhere(
  view: StoreView,
  location: string,
  { rollback, uses }: Evidence,
): string[] {
  // The volume has passed to another service, as in a rename, and has that service's writes.
  if (rollback.services.some((service) => isMounted(view, { service, location }))) return [];
  const kept = rollback.specs
    .flatMap(({ frame, template }) => writtenMounts(frame, template))
    .map(locationOf);
  const lasting = uses.filter((use) => use.location === location || !isDisposable(view, use));
  return usedLater(lasting, location, rollback).filter((other) => !kept.includes(other));
}

/** The spec of a removed service is unknown, so its volumes count as data. */
function isDisposable(view: StoreView, { location, service: name }: Use): boolean {
  const service = view.serviceByName(name);
  if (service === undefined) return false;
  const template = view.revision(service.id, service.revision)?.template ?? {};
  return disposableVolumes({ frame: service.frame, template }).includes(location);
}

/** Volumes that were left together differ by the moments that their records took. */
function usedLater(uses: readonly Use[], location: string, rollback: Rollback): string[] {
  const leftAtMs = lastUseMs(uses, location, rollback);
  return uses
    .filter((use) => use.leftAtMs >= leftAtMs + SERVING_AFTER_MS)
    .map((use) => use.location);
}

function lastUseMs(uses: readonly Use[], location: string, { specsAtMs }: Rollback): number {
  const times = uses.filter((use) => use.location === location).map((use) => use.leftAtMs);
  return times.length === 0 ? specsAtMs : times.reduce((a, b) => Math.max(a, b));
}

/** Tasks add what has no record, such as a share, and what the leader has not stored yet. */
function knownUses(view: StoreView, names: readonly string[], atMs: number): Use[] {
  const uses: Use[] = listRecords(view, "volume")
    .flatMap(({ facts }) => facts.writers ?? [])
    .filter(({ service }) => names.includes(service))
    .map((writer) => ({
      ...writer,
      leftAtMs: writer.leftAtMs ?? (isMounted(view, writer) ? Infinity : atMs),
    }));
  for (const name of names) {
    const service = view.serviceByName(name);
    if (service === undefined || !canServe(service)) continue;
    for (const task of view.tasksOfService(service.id)) {
      if (!hasServed(task, atMs)) continue;
      for (const mount of dataMounts(view.revision(service.id, task.revision)?.template)) {
        const writer = { service: name, location: locationOf(mount) };
        if (isTerminal(task.status.state)) uses.push({ ...writer, leftAtMs: task.status.atMs });
        else uses.push({ ...writer, leftAtMs: isMounted(view, writer) ? Infinity : atMs });
      }
    }
  }
  return uses;
}
