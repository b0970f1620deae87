/** Chooses the node of an operation, and checks that it can take the volumes. */
import { preferring } from "../../../../../../shared/core/choose.js";
import { BACKUPS_FORMAT, CLUSTER_BACKUP } from "../../../../../../shared/model/backup.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import {
  hasNetworkFault,
  isDown,
  type Node,
  nodeHostname,
  readableFormat,
} from "../../../../../../shared/model/node.js";
import { holdsResources } from "../../../../../../shared/model/resources.js";
import { STACK_LABEL } from "../../../../../../shared/model/stack.js";
import { hasOneCopy } from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { imageOf } from "../../../../../scheduling/core/stack-volumes.js";
import {
  allVolumes,
  findDistributed,
  operationOf,
  policyOf,
  volumesNamed,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isPooled } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { usersOf } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import {
  isNumbered,
  parseSlot,
  taskMounts,
} from "../../../../../scheduling/volumes/core/model/mounts.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf, reportsCopy, requireHome, tasksOfUser, volumeOf } from "../copies.js";
import { eligibleNodes } from "./distributed-access.js";
import {
  constraintRefusal,
  directoryRefusal,
  imageRefusal,
  isBoundFor,
  roomRefusal,
} from "./service-fit.js";

/** How many nodes a refusal describes. */
const REASONS_SHOWN = 3;

/** What an operation of any kind has, and so has the request for one. */
export interface Intent extends Pick<VolumeOperation, "by" | "nodeId" | "operation" | "volumes"> {
  readonly named?: string[];
  readonly awaitedBy?: string;
}

/** Whether the operation only fills a copy of the service, which any node can run. */
export function leavesDataAlone({ operation }: Pick<Intent, "operation">): boolean {
  return operation === "verify" || operation === "verify-archive" || operation === "restore-beside";
}

/** The volume that an id or a name in the request refers to. */
export function firstKey({
  named,
  volumes,
}: {
  readonly named?: readonly string[];
  readonly volumes: readonly string[];
}): string {
  return (named ?? volumes)[0] ?? "";
}

/**
 * @param excluded nodes that are not chosen for new copies
 * @throws FailedPreconditionError
 */
export function chooseNode(
  view: StoreView,
  intent: Intent,
  excluded: readonly NodeId[] = [],
): NodeId {
  const isOpen = ({ id }: Node): boolean => !excluded.includes(id);
  const key = firstKey(intent);
  if (key === CLUSTER_BACKUP) {
    // Setting up hands the repository's password to the node, so managers come first.
    const nodes = view.nodes().toSorted(preferring(isManager, isReady));
    return firstFit(nodes, resticRefusal, "no node can run restic");
  }
  const data = findDistributed(view, key);
  if (data !== undefined && intent.nodeId === undefined)
    return firstFit(
      eligibleNodes(view, data).filter(isOpen),
      orderRefusal,
      `no node can run a copy of ${key}`,
    );
  if (intent.operation === "backup") {
    const home = requireHome(view, volumeOf(view, key));
    const stops = intent.volumes.some((key) => stopLimitOf(view, key) !== undefined);
    refuse(stops ? orderRefusal(home) : resticRefusal(home));
    return home.id;
  }
  if (intent.nodeId === undefined)
    return chooseTarget(view, intent, candidates(view, intent).filter(isOpen));
  refuse(targetRefusal(view, intent, view.node(intent.nodeId) ?? fail("the node was removed")));
  return intent.nodeId;
}

/**
 * Prefers a node that has the volumes. A restore then prefers a node with other volumes of their stack. Otherwise the
 * node with the fewest tasks is chosen.
 * @throws FailedPreconditionError
 */
export function chooseTarget(view: StoreView, intent: Intent, nodes: readonly Node[]): NodeId {
  const homeIds = intent.volumes.map((key) => homeOf(view, volumeOf(view, key))?.id);
  const ofStack = intent.operation === "restore" ? nodesOfStack(view, intent.volumes) : undefined;
  const isHome = (node: Node): boolean => homeIds.includes(node.id);
  const working = nodes.filter((node) => !isHome(node) && isWorking(node));
  const byLoad = working
    .filter((node) => !ofStack?.has(node.id))
    .map((node) => ({ node, tasks: view.tasksOfNode(node.id).length }))
    .sort((a, b) => a.tasks - b.tasks);
  const ordered = [
    ...nodes.filter(isHome),
    ...working.filter((node) => ofStack?.has(node.id)),
    ...byLoad.map(({ node }) => node),
    ...nodes.filter((node) => !isHome(node) && !isWorking(node)),
  ];
  return firstFit(
    ordered,
    (node) => targetRefusal(view, intent, node),
    `no node can take the volume ${firstKey(intent)} and its services`,
  );
}

/** Undefined unless the volume's backups stop its services. */
export function stopLimitOf(view: StoreView, key: string): number | undefined {
  const { dump, stopMs } = policyOf(view, key)?.policy ?? {};
  return dump === undefined && !readsSnapshot(view, key) ? stopMs : undefined;
}

/** Whether the volume's backups read the clone of a snapshot. */
export function readsSnapshot(view: StoreView, key: string): boolean {
  if (key === CLUSTER_BACKUP || policyOf(view, key)?.policy.dump !== undefined) return false;
  const copy = currentCopy(volumeOf(view, key));
  return copy !== undefined && isPooled(view, copy);
}

/** Why the node cannot carry out orders, as a sentence. */
export function orderRefusal(node: Node): string | undefined {
  const isOld = node.description?.VolumeDetails === undefined;
  return (
    resticRefusal(node) ??
    (isOld ? `node ${nodeHostname(node)} needs a newer release of Skep` : undefined)
  );
}

/** @throws FailedPreconditionError with the reason, if there is one */
export function refuse(reason: string | undefined): void {
  if (reason !== undefined) fail(reason);
}

export function resticRefusal(node: Node): string | undefined {
  const name = `node ${nodeHostname(node)}`;
  if (isDown(node)) return `${name} is down`;
  if (readableFormat(node) < BACKUPS_FORMAT) return `${name} needs a newer release of Skep`;
  return node.description?.Volumes === undefined ? `${name} has no Docker engine` : undefined;
}

/** In a global service, only a user gives the content of one host to the task of another. */
function candidates(view: StoreView, intent: Intent): readonly Node[] {
  const volume = volumeOf(view, firstKey(intent));
  const { key, name, slots } = volume;
  const isPerHost =
    slots.length > 0 && !slots.some(isNumbered) && volumesNamed(view, name).length > 1;
  if (intent.operation !== "restore" || !isPerHost) return view.nodes();
  const { hostname } = currentCopy(volume) ?? {};
  const own = view
    .nodes()
    .filter(
      (node) =>
        !isDown(node) &&
        (nodeHostname(node) === hostname || slots.some((slot) => parseSlot(slot).slot === node.id)),
    );
  const owner = hostname === undefined ? "a node that is lost" : `node ${hostname}`;
  return own.length > 0
    ? own
    : fail(
        `volume ${key} of a global service belongs to ${owner}: name the node that gets it with --node`,
      );
}

function targetRefusal(view: StoreView, intent: Intent, node: Node): string | undefined {
  const volumes = intent.volumes.map((key) => volumeOf(view, key));
  const isHome = volumes.every((volume) => homeOf(view, volume)?.id === node.id);
  if (isHome && intent.operation === "move") return undefined;
  const reason = orderRefusal(node);
  if (isHome || reason !== undefined) return reason;
  // A user must always be able to choose a copy. It can be moved afterwards.
  if (intent.operation === "revert") return nameRefusal(view, volumes, node);
  // The services still have their former specs. The deployment checks the new ones.
  if (intent.awaitedBy !== undefined) return nameRefusal(view, volumes, node);
  const excluded = constraintRefusal(view, volumes, node);
  if (excluded !== undefined || leavesDataAlone(intent)) return excluded;
  // After a disaster, a user may restore the volumes before the images.
  const needsImages = intent.operation === "move" || intent.by === "recovery";
  return (
    nameRefusal(view, volumes, node) ??
    directoryRefusal(view, volumes, node) ??
    roomRefusal(view, volumes, node) ??
    (needsImages ? imageRefusal(view, volumes) : undefined)
  );
}

/** A copy of the same volume makes way, but that of another slot cannot. */
export function nameRefusal(
  view: StoreView,
  volumes: readonly Volume[],
  node: Node,
): string | undefined {
  const taken = volumes.find((volume) => {
    const { copies, key, name } = volume;
    const isOwn = copies.some(({ id }) => reportsCopy(node, { id, name }));
    if (Object.hasOwn(node.description?.Volumes ?? {}, name)) return !isOwn;
    return (
      isBeingCreated(view, volume, node) ||
      volumesNamed(view, name).some(
        (other) =>
          other.key !== key &&
          (homeOf(view, other)?.id === node.id || isBoundFor(operationOf(view, other.key), node)),
      )
    );
  });
  return taken && `node ${nodeHostname(node)} has the volume ${taken.name} of another slot`;
}

/** A new task creates its volumes only after it has pulled its image. */
function isBeingCreated(view: StoreView, volume: Volume, node: Node): boolean {
  const own = usersOf(view, volume).flatMap((user) => tasksOfUser(view, user));
  return view
    .tasksOfNode(node.id)
    .filter((task) => holdsResources(task) && !own.includes(task))
    .some((task) => taskMounts(view, task, volume.name));
}

function isManager(node: Node): boolean {
  return node.manager !== undefined;
}

function isReady(node: Node): boolean {
  return node.status.state === "ready";
}

function isWorking(node: Node): boolean {
  return isReady(node) && !hasNetworkFault(node);
}

function firstFit(
  nodes: readonly Node[],
  refusalOf: (node: Node) => string | undefined,
  summary: string,
): NodeId {
  const reasons = new Set<string>();
  for (const node of nodes) {
    const reason = refusalOf(node);
    if (reason === undefined) return node.id;
    reasons.add(reason);
  }
  return fail(
    `${summary}: ${[...reasons].slice(0, REASONS_SHOWN).join("; ") || "there is no other node"}`,
  );
}

/**
 * The nodes that have the other single volumes of the group's stack, or are getting them from a restore. A stack
 * depends on each of these hosts, so a restored volume joins the others, as a new one does.
 */
function nodesOfStack(view: StoreView, keys: readonly string[]): ReadonlySet<NodeId> {
  const group = keys.map((key) => volumeOf(view, key));
  const stacks = new Set(
    group.map((volume) => stackOf(view, volume)).filter((stack) => stack !== undefined),
  );
  if (stacks.size === 0) return new Set();
  const images = new Set(group.flatMap((volume) => imagesOf(view, volume)));
  const nodes = new Set<NodeId>();
  const ofMembers = new Set<NodeId>();
  for (const other of allVolumes(view)) {
    if (keys.includes(other.key) || !stacks.has(stackOf(view, other) ?? "")) continue;
    const nodeId = nodeOf(view, other);
    if (nodeId === undefined) continue;
    // Services of one image with a volume each may be the members of a replicated database.
    const isMember = imagesOf(view, other).some((image) => images.has(image));
    if (isMember) ofMembers.add(nodeId);
    else nodes.add(nodeId);
  }
  return new Set([...nodes].filter((nodeId) => !ofMembers.has(nodeId)));
}

/** Undefined for the volumes of replicas. Of a volume that only the repository knows, there is nothing but its name. */
function stackOf(view: StoreView, volume: Volume): string | undefined {
  const services = usersOf(view, volume).map(({ service }) => service);
  if (volumesNamed(view, volume.name).length > 1 || !services.every(hasOneCopy)) return undefined;
  if (services[0] !== undefined) return services[0].frame.Labels?.[STACK_LABEL];
  const isUnknown = volume.slots.length === 0;
  const prefix = isUnknown ? /^[^_]+(?=_)/.exec(volume.name)?.[0] : undefined;
  return volume.options.labels[STACK_LABEL] ?? prefix;
}

function imagesOf(view: StoreView, volume: Volume): string[] {
  return usersOf(view, volume).map(({ service }) =>
    imageOf(view.revision(service.id, service.revision)?.template ?? {}),
  );
}

function nodeOf(view: StoreView, volume: Volume): NodeId | undefined {
  const running = operationOf(view, volume.key);
  return running?.operation === "restore" ? running.nodeId : homeOf(view, volume)?.id;
}
