/** Warns of data in anonymous volumes that a change would leave behind, as its dry run shows. */
import type { ContainerSpec } from "../../../../../shared/docker-api/container-spec.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import { canaryRevision } from "../../../../../shared/model/canary.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { isGlobal, isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import {
  ANONYMOUS_VOLUMES_LABEL,
  anonymousVolumePolicy,
  INHERITED_VOLUMES_FORMAT,
  isAnonymousMount,
  mountAt,
  tracksAnonymousVolumes,
} from "../../../../../shared/model/volumes/anonymous-volumes.js";
import {
  volumesAreReplicated,
  volumesStay,
} from "../../../../../shared/model/volumes/local-volumes.js";
import { slotKey, tasksOfSlot } from "../../../../orchestration/orchestrator/core/slot.js";
import { isRollback } from "../../../../orchestration/orchestrator/core/updater/update-settings.js";
import {
  type AnonymousCopy,
  hasInterchangeableReplicas,
  keepsAnonymousVolumes,
  mountedCopies,
  waitsForAnonymousVolumes,
} from "../../../../scheduling/volumes/core/model/anonymous-volumes.js";
import { volumePlace } from "../../../../scheduling/volumes/core/volume-node.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";

/** A volume of a host, or a mount of a service. */
type Mounted = Pick<Mount, "Target">;

/** Why a volume does not reach the new task. */
type Loss =
  | "canary"
  | "earlier-manager"
  | "mode"
  | "other-mount"
  | "other-node"
  | "renew"
  | "start-first"
  | "swarm";

const REASONS: Readonly<Record<Loss, string>> = {
  canary: "a promoted canary takes the place of a task",
  "earlier-manager": "a manager has an earlier release of Skep",
  mode: "its mode changes",
  "other-mount": "something else is mounted there now",
  "other-node": "the new task runs on another host",
  renew: `it now has the label ${ANONYMOUS_VOLUMES_LABEL}=renew`,
  "start-first": "the new task starts while the old one runs",
  swarm: "a stack that is not from `skep deploy` gets new ones, as in Docker Swarm",
};

/**
 * @param after the state at the end of the dry run
 * @param service the service as it is in `after`
 */
export function anonymousVolumeWarnings(
  before: StoreView,
  after: StoreView,
  service: Service,
): string[] {
  // A service whose mode changes gets another id.
  const former = before.serviceByName(serviceName(service.frame));
  const container = containerOf(after, service);
  const policy = anonymousVolumePolicy(container.Labels);
  if (former === undefined) return declaredVolumeWarnings(after, service);
  if (isJob(former.frame)) return [];
  if (former.id === service.id && former.revision === service.revision) return [];
  const lost = new Map<Loss, AnonymousCopy[]>();
  const kept: AnonymousCopy[] = [];
  for (const task of before.tasksOfService(former.id).filter(({ desired }) => shouldRun(desired))) {
    for (const copy of mountedCopies(before, task)) {
      const outcome = outcomeOf(after, service, task, copy);
      if (outcome === "kept") kept.push(copy);
      else if (outcome !== undefined) lost.getOrInsert(outcome, []).push(copy);
    }
  }
  const warnings = [...lost].map(([loss, copies]) => describeLoss(service, loss, copies));
  const hasNewImage = containerOf(before, former).Image !== container.Image;
  if (kept.length > 0 && hasNewImage && policy === undefined)
    warnings.push(describeHiddenFiles(service, kept));
  // If the service has waited until now, `endedWaitWarnings` says this.
  if (!waitsForAnonymousVolumes(before, former, former.revision))
    warnings.push(...failoverWarnings(after, service, kept.filter(isWritten)));
  return warnings;
}

/** Warns if a service no longer waits for the host of its anonymous volumes, as when it gets a second replica. */
export function endedWaitWarnings(view: StoreView, service: Service, before?: Service): string[] {
  if (before === undefined || !waitsForAnonymousVolumes(view, before, before.revision)) return [];
  if (!keepsAnonymousVolumes(view, service)) return [];
  const { Mounts = [] } = containerOf(view, service);
  const copies = runningCopies(view, service).filter((copy) => {
    const mount = mountAt(Mounts, copy.Target);
    return isWritten(copy) && (mount === undefined || isAnonymousMount(mount));
  });
  return failoverWarnings(view, service, copies);
}

/** Before a task has run, only the file's own volumes are known, and not those of the image. */
function declaredVolumeWarnings(view: StoreView, service: Service): string[] {
  const template = view.revision(service.id, service.revision)?.template ?? {};
  const { Labels, Mounts = [] } = containerOf(view, service);
  if (isJob(service.frame) || !tracksAnonymousVolumes(Labels)) return [];
  if (!hasInterchangeableReplicas(service, template)) return [];
  const declared = Mounts.filter((mount) => isAnonymousMount(mount) && mount.ReadOnly !== true);
  return failoverWarnings(view, service, declared);
}

function failoverWarnings(
  view: StoreView,
  service: Service,
  volumes: readonly Mounted[],
): string[] {
  const policy = anonymousVolumePolicy(containerOf(view, service).Labels);
  if (volumes.length === 0 || policy !== undefined || !leavesVolumesBehind(view, service))
    return [];
  return [describeFailover(service, volumes)];
}

function isWritten({ Untouched }: AnonymousCopy): boolean {
  return Untouched !== true;
}

function runningCopies(view: StoreView, service: Service): AnonymousCopy[] {
  return view
    .tasksOfService(service.id)
    .filter(({ desired }) => shouldRun(desired))
    .flatMap((task) => mountedCopies(view, task));
}

/** The user has not said anything about the data, and the service does not wait for it. */
function leavesVolumesBehind(view: StoreView, service: Service): boolean {
  const { Labels } = service.frame;
  if (isGlobal(service) || !volumesStay(Labels) || volumesAreReplicated(Labels)) return false;
  if (waitsForAnonymousVolumes(view, service, service.revision)) return false;
  return volumePlace(view, service, 1, service.revision).nodeId === undefined;
}

function describeFailover({ frame }: Service, copies: readonly Mounted[]): string {
  return (
    `A replica of ${serviceName(frame)} starts with an empty ${describeVolumes(copies)} when its host is lost or drained.` +
    ` If it must wait for that host instead, add \`labels: [${ANONYMOUS_VOLUMES_LABEL}=keep]\`. The value renew ends this warning.`
  );
}

/** A pruned service may go on under another name, which does not get its volumes. */
export function prunedVolumeWarnings(view: StoreView, name: string): string[] {
  const service = view.serviceByName(name);
  if (service === undefined || !keepsAnonymousVolumes(view, service)) return [];
  const copies = runningCopies(view, service);
  if (copies.length === 0) return [];
  return [
    `${name} is removed, and no other service gets the data in its ${describeVolumes(copies)}. The last copy stays: see ${docsCommand("directory-details get-the-data-back")}.`,
  ];
}

/** @returns undefined if the task gets no successor */
function outcomeOf(
  after: StoreView,
  service: Service,
  task: Task,
  copy: AnonymousCopy,
): Loss | "kept" | undefined {
  const { Labels, Mounts = [] } = containerOf(after, service);
  if (anonymousVolumePolicy(Labels) === "renew") return "renew";
  const mount = mountAt(Mounts, copy.Target);
  if (mount !== undefined && !isAnonymousMount(mount)) return "other-mount";
  if (task.serviceId !== service.id) return "mode";
  if (canaryRevision(service) !== undefined) return "canary";
  const successor = tasksOfSlot(after, service.id, slotKey(task)).find(
    (other) => other.id !== task.id && shouldRun(other.desired) && isPlaced(other),
  );
  if (successor === undefined) return undefined;
  if (!keepsAnonymousVolumes(after, service)) return "swarm";
  if (!isReadableByManagers(after, INHERITED_VOLUMES_FORMAT)) return "earlier-manager";
  if (successor.inheritedVolumes === undefined) return "start-first";
  return successor.nodeId === copy.node.id ? "kept" : "other-node";
}

function describeLoss(service: Service, loss: Loss, copies: readonly AnonymousCopy[]): string {
  const hosts = distinct(copies.map(({ node }) => nodeHostname(node)));
  const line = lineThatKeeps(service, loss, copies);
  const remedy = line === undefined ? "" : ` The line \`${line}\` keeps such data.`;
  return (
    `${serviceName(service.frame)} starts without the data in its ${describeVolumes(copies)}, because ${REASONS[loss]}.${remedy}` +
    ` The last copy stays on ${hosts.join(", ")}: see ${docsCommand("directory-details get-the-data-back")}.`
  );
}

function lineThatKeeps(
  service: Service,
  loss: Loss,
  copies: readonly AnonymousCopy[],
): string | undefined {
  if (loss === "other-mount" || loss === "renew") return undefined;
  if (loss === "swarm") return `labels: [${ANONYMOUS_VOLUMES_LABEL}=keep]`;
  // With a named volume, both tasks would write to the data.
  if (loss === "start-first") {
    const key = isRollback(service.update) ? "rollback_config" : "update_config";
    return `deploy: { ${key}: { order: stop-first } }`;
  }
  const { Labels: labels = {} } = service.frame;
  const shortName = serviceName(service.frame).replace(`${labels[STACK_LABEL] ?? ""}_`, "");
  const mounts = pathsOf(copies).map(
    (path) => `${shortName}${path.replaceAll(/\W+/g, "-")}:${path}`,
  );
  return `volumes: [${mounts.join(", ")}]`;
}

function describeHiddenFiles({ frame }: Service, copies: readonly AnonymousCopy[]): string {
  return (
    `${serviceName(frame)} keeps its ${describeVolumes(copies)}, so it does not get the files that the new image has there.` +
    ` If it needs them, and not its present data, add \`labels: [${ANONYMOUS_VOLUMES_LABEL}=renew]\`. The value keep ends this warning.`
  );
}

function describeVolumes(copies: readonly Mounted[]): string {
  const paths = pathsOf(copies);
  return `anonymous ${paths.length === 1 ? "volume" : "volumes"} at ${paths.join(", ")}`;
}

function pathsOf(copies: readonly Mounted[]): string[] {
  return distinct(copies.map(({ Target = "" }) => Target));
}

function distinct(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort();
}

function containerOf(view: StoreView, { id, revision }: Service): ContainerSpec {
  return view.revision(id, revision)?.template.ContainerSpec ?? {};
}
