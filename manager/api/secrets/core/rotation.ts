/**
 * Rotation: the new version takes the name, and the earlier one becomes `NAME.v1`, `NAME.v2`, … So
 * whatever refers to the name gets the current version. Every step can be repeated: after an
 * interruption, the same request completes the rotation.
 */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { isBackupHelper } from "../../../../shared/model/backup.js";
import { canaryRevision } from "../../../../shared/model/canary.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { isOneOff } from "../../../../shared/model/one-off.js";
import { routeTexts } from "../../../../shared/model/route.js";
import { SHIPPED_LABEL, VERSION_OF_LABEL } from "../../../../shared/model/secret.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import { isDatabase } from "../../../orchestration/orchestrator/core/updater/awaited-database.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { allReleases } from "../../../store/records/core/read-releases.js";
import type { FileKind, FileReference, StoredFile } from "../../lookup/core/file-kind.js";
import { withCanaries } from "../../services/core/canary-changes.js";
import { type PlannedUpdate, planServiceUpdate } from "../../services/core/service-changes.js";

/**
 * An earlier version with this data becomes the current one again, so the tasks that still have it, as
 * after a rollback, are up to date.
 * @returns no changes if the current version has this data
 */
export function planNewVersion(
  kind: FileKind,
  view: StoreView,
  current: StoredFile,
  next: Pick<StoredFile, "id" | "data">,
): readonly Change[] {
  if (current.data === next.data) return [];
  const { spec } = current;
  const same = earlierVersions(kind, view, spec.Name ?? "").find(
    (file) =>
      file.data === next.data &&
      file.spec.Templating?.Name === spec.Templating?.Name &&
      !isUsedByOwnName(kind, view, file),
  );
  return [
    retire(kind, view, current),
    same ? kind.update(same.id, spec) : kind.create({ ...current, ...next } as StoredFile),
  ];
}

/** A service that names `NAME.v1`, in a revision or in a route, needs that name to stay. */
function isUsedByOwnName(kind: FileKind, view: StoreView, { spec }: StoredFile): boolean {
  const { Name: name = "" } = spec;
  return view
    .services()
    .some(
      ({ frame, id }) =>
        routeTexts(frame.Labels).some((route) => route.includes(`=${name}`)) ||
        view.revisions(id).some(({ template }) => referencesTo(kind, template, name).length > 0),
    );
}

/** Gives an earlier version its name back. It keeps its id, so the tasks that still have it stay. */
export function planFormerVersion(
  kind: FileKind,
  view: StoreView,
  { id, spec }: StoredFile,
): readonly Change[] {
  const { [VERSION_OF_LABEL]: Name = "", ...Labels } = spec.Labels ?? {};
  const current = kind.byName(view, Name);
  return [
    ...(current ? [retire(kind, view, current)] : []),
    kind.update(id, { ...spec, Name, Labels }),
  ];
}

function retire(kind: FileKind, view: StoreView, { id, spec }: StoredFile): Change {
  const name = spec.Name ?? "";
  const earlier = {
    ...spec,
    Name: freeVersionName(kind, view, name),
    Labels: { ...spec.Labels, [VERSION_OF_LABEL]: name },
  };
  return kind.update(id, earlier);
}

function freeVersionName(kind: FileKind, view: StoreView, name: string): string {
  const numbers = earlierVersions(kind, view, name).map((file) => versionNumber(file, name));
  let number = Math.max(0, ...numbers) + 1;
  while (kind.byName(view, `${name}.v${number}`) !== undefined) number++;
  return `${name}.v${number}`;
}

/** Lists the earlier versions of a file. Users can set their label too, so the name must also match. */
export function earlierVersions(
  kind: FileKind,
  view: StoreView,
  name: string,
): readonly StoredFile[] {
  return kind
    .all(view)
    .filter(
      (file) =>
        file.spec.Labels?.[VERSION_OF_LABEL] === name && !Number.isNaN(versionNumber(file, name)),
    );
}

/** Returns the N of `NAME.vN`, or NaN for any other name. */
function versionNumber({ spec: { Name: fullName = "" } }: StoredFile, name: string): number {
  const prefix = `${name}.v`;
  return fullName.startsWith(prefix) ? Number(fullName.slice(prefix.length)) : NaN;
}

export interface Users {
  /** The services to update. Databases come first, because other updates wait only for a database whose update has begun. */
  readonly services: readonly Service[];
  /** These jobs are not updated, because that would run them again. */
  readonly outdatedJobs: readonly Service[];
}

/**
 * The services that refer to `name`, whichever version they have.
 * @param except names of services
 */
export function usersOf(
  kind: FileKind,
  view: StoreView,
  name: string,
  except: readonly string[],
): Users {
  const users = view
    .services()
    .filter((service) => referencesTo(kind, currentTemplate(view, service), name).length > 0)
    .filter(({ frame }) => !isOneOff(frame) && !isBackupHelper(frame))
    .filter(({ frame }) => !except.includes(serviceName(frame)));
  const updated = users.filter((service) => !runsOnUpdate(service));
  const databases = updated.filter((service) => isDatabase(view, service));
  return {
    services: [...databases, ...updated.filter((service) => !databases.includes(service))],
    outdatedJobs: users
      .filter(runsOnUpdate)
      .filter((job) => hasOtherVersion(kind, view, job, name)),
  };
}

export function hasOtherVersion(
  kind: FileKind,
  view: StoreView,
  service: Service,
  name: string,
): boolean {
  const current = kind.byName(view, name);
  const references = referencesTo(kind, currentTemplate(view, service), name);
  return references.some(({ id }) => id !== current?.id);
}

function runsOnUpdate({ frame, schedule }: Service): boolean {
  return isJob(frame) && schedule === undefined;
}

/** @returns undefined if the service has the current version, or was removed */
export function planServiceRotation(
  kind: FileKind,
  view: StoreView,
  target: { readonly id: ServiceId; readonly name: string },
  authorship: Omit<PlannedUpdate, "expectedVersion">,
): Change | undefined {
  const { name } = target;
  const service = view.service(target.id);
  const current = kind.byName(view, name);
  if (service === undefined || current === undefined) return undefined;
  if (!hasOtherVersion(kind, view, service, name)) return undefined;
  const before = currentTemplate(view, service);
  const template: TaskSpec = {
    ...before,
    ContainerSpec: kind.mapReferences(before.ContainerSpec ?? {}, (reference) =>
      reference.name === name ? { id: current.id, name } : undefined,
    ),
  };
  const planned = { ...authorship, expectedVersion: service.version };
  const change = planServiceUpdate(view, service, { frame: service.frame, template }, planned);
  // A rotation does not wait for a user, so it starts no canaries. If the service holds at canaries, the hold stays.
  if (canaryRevision(service) === undefined) return change;
  return withCanaries(view, service, change, planned.atMs);
}

function currentTemplate(view: StoreView, { id, revision }: Service): TaskSpec {
  return view.revision(id, revision)?.template ?? {};
}

function referencesTo(
  kind: FileKind,
  { ContainerSpec: container = {} }: TaskSpec,
  name: string,
): readonly FileReference[] {
  return kind.references(container).filter((reference) => reference.name === name);
}

/**
 * Removes the earlier versions that no task has and no service or stack would return to in a rollback.
 * `skep deploy` removes those of shipped files itself, because it keeps them for all stored revisions.
 */
export function planCleanup(kind: FileKind, view: StoreView, name: string): readonly Change[] {
  const needed = new Set(
    view.servicesWithTasks().flatMap((serviceId) => {
      const service = view.service(serviceId);
      const revisions = new Set([service?.revision, service?.previous?.revision]);
      view.visitTasksOfService(serviceId, ({ revision, status }) => {
        if (!isTerminal(status.state)) revisions.add(revision);
      });
      return view
        .revisions(serviceId)
        .filter(({ number }) => revisions.has(number))
        .flatMap(({ template }) => kind.references(template.ContainerSpec ?? {}))
        .map(({ id }) => id);
    }),
  );
  for (const { Files } of allReleases(view)) for (const { ID } of Files) needed.add(ID);
  return earlierVersions(kind, view, name)
    .filter(({ id, spec }) => !needed.has(id) && spec.Labels?.[SHIPPED_LABEL] === undefined)
    .map(({ id }) => kind.remove(id));
}
