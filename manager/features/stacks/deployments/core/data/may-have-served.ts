/**
 * Decides whether a stack may have acknowledged a write since its snapshot. Skep sees no writes, so it reads the
 * stored tasks, and answers yes whenever it is in doubt. docs/design/standbys.md gives the reasons.
 */
import type { Release } from "../../../../../../shared/docker-api/release.js";
import { isBackupHelper } from "../../../../../../shared/model/backup.js";
import { writtenSources } from "../../../../../../shared/model/hand-overs.js";
import { overlayTargets } from "../../../../../../shared/model/network.js";
import { readinessCheck } from "../../../../../../shared/model/readiness.js";
import { hasMembers } from "../../../../../../shared/model/replicated-volumes.js";
import { isRouted } from "../../../../../../shared/model/route.js";
import { isRouter } from "../../../../../../shared/model/router.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { shortName, STACK_LABEL, stackOf } from "../../../../../../shared/model/stack.js";
import { isPlaced, type Task } from "../../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../../shared/model/task-state.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { historyLimit } from "../../../../../orchestration/orchestrator/core/reap.js";
import { groupBySlot } from "../../../../../orchestration/orchestrator/core/slot.js";
import { usersOf } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { mountedName } from "../../../../../scheduling/volumes/core/model/mounts.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { runsOnce } from "../../../releases/core/migrations.js";
import type { StackSnapshot } from "../../plan/core/snapshots.js";

/** Finds a service that can serve now. A task that is only prepared cannot. */
export function servingService(
  view: StoreView,
  stack: string,
  release: Release,
): string | undefined {
  const isLive = (task: Task): boolean =>
    isPlaced(task) && task.desired !== "ready" && !isTerminal(task.status.state);
  const service = frontServices(view, stack, release).find(({ id }) =>
    view.tasksOfService(id).some(isLive),
  );
  return service && serviceName(service.frame);
}

/**
 * @param release the release that the snapshot precedes
 * @returns why an undo must not restore the snapshot, as a clause, or undefined if it may
 */
export function reasonToKeepData(
  view: StoreView,
  snapshot: StackSnapshot,
  release: Release,
): string | undefined {
  const { copies, originals, sequence, servedBy, stack } = snapshot;
  for (const { volume } of copies) {
    if (!originals.includes(currentCopy(volume)?.id ?? ""))
      return `${volume.key} has got another copy since`;
    const other = usersOf(view, volume).find(({ service }) => stackOf(service) !== stack);
    if (other !== undefined) return `${serviceName(other.service.frame)} uses ${volume.key} too`;
  }
  const replicated = servicesOf(view, stack).find(hasMembers);
  if (replicated !== undefined)
    return `the snapshot lacks the data of ${shortName(stack, serviceName(replicated.frame))}`;
  const volumes = copies.map(({ volume }) => volume);
  const [lacking] = sourcesBeside(view, stack, volumes);
  if (lacking !== undefined) return `the snapshot lacks ${lacking}`;
  const service = frontServices(view, stack, release).find((front) =>
    mayHaveServedSince(view, front, sequence),
  );
  const name = servedBy ?? (service && serviceName(service.frame));
  return name && `${shortName(stack, name)} may have served since`;
}

/** Lists the other volumes and directories to which the stack writes. After a restore, they would be ahead of these. */
export function sourcesBeside(
  view: StoreView,
  stack: string,
  volumes: readonly Volume[],
): string[] {
  const names = new Set(volumes.map(({ name }) => name));
  const written = servicesOf(view, stack).flatMap((service) => {
    const sources = writtenSources(view.revision(service.id, service.revision)?.template);
    const slots = new Set(view.tasksOfService(service.id).map(({ slot }) => slot));
    return [...slots].flatMap((slot) =>
      sources.map((source) => mountedName(source, { service, slot }, undefined) ?? source),
    );
  });
  return [...new Set(written)].filter((name) => !names.has(name)).sort();
}

/**
 * Lists the services through which a write can come from outside the stack. These are all but the migrations, and the
 * services that others depend on, unless something outside can reach them. A worker may take its work from anywhere.
 */
export function frontServices(view: StoreView, stack: string, { Source }: Release): Service[] {
  const needed = new Set(
    Source?.Services.flatMap(({ DependsOn }) => DependsOn).map(({ Name }) => Name),
  );
  return servicesOf(view, stack).filter((service) => {
    const isInner = needed.has(serviceName(service.frame)) || runsOnce(view, service);
    return !isInner || isExposed(view, service);
  });
}

function hasAddress({ frame }: Service): boolean {
  return isRouted(frame) || (frame.EndpointSpec?.Ports ?? []).length > 0;
}

function isExposed(view: StoreView, service: Service): boolean {
  const { id, revision } = service;
  if (hasAddress(service)) return true;
  const template = view.revision(id, revision)?.template ?? {};
  const networks = overlayTargets(template);
  if (networks.length < (template.Networks ?? []).length) return true;
  const stack = stackOf(service);
  if (
    networks.some((network) => (view.network(network)?.spec.Labels?.[STACK_LABEL] ?? "") !== stack)
  )
    return true;
  return view
    .services()
    .filter(
      (other) => stackOf(other) !== stack && !isRouter(other.frame) && !isBackupHelper(other.frame),
    )
    .flatMap((other) => overlayTargets(view.revision(other.id, other.revision)?.template ?? {}))
    .some((network) => networks.includes(network));
}

function mayHaveServedSince(view: StoreView, service: Service, sequence: number): boolean {
  const tasks = view.tasksOfService(service.id);
  if (tasks.some((task) => task.version > sequence && mayHaveServed(view, service, task)))
    return true;
  // The oldest tasks of a slot are forgotten first. Without one from before the snapshot, a later one may be missing.
  const limit = historyLimit(view);
  return groupBySlot(tasks)
    .map(({ active, past }) => [...active, ...past])
    .some(
      (own) => limit >= 0 && own.length >= limit && own.every(({ version }) => version > sequence),
    );
}

/** The cluster sends connections to a task only after the leader has stored that it is ready. */
function mayHaveServed(view: StoreView, service: Service, task: Task): boolean {
  if (task.ranAtMs !== undefined) return true;
  if (!isPlaced(task) || task.desired === "ready" || task.status.state === "rejected") return false;
  // A worker fetches its work itself, also while its check fails.
  if (!hasAddress(service)) return true;
  const { routePorts, template = {} } = view.revision(task.serviceId, task.revision) ?? {};
  const [test = "NONE"] = template.ContainerSpec?.Healthcheck?.Test ?? [];
  const isChecked = test !== "NONE" || readinessCheck(template, routePorts) !== undefined;
  // These tasks get connections whether they are ready or not.
  const isReachedDirectly =
    task.holdId !== undefined ||
    overlayTargets(template).length < (template.Networks ?? []).length ||
    service.frame.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host") === true;
  return !isChecked || isReachedDirectly;
}
