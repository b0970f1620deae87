/** Chooses the node of an operation, and checks that it can take the volumes. */
import { BACKUPS_FORMAT, CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  hasNetworkFault,
  isDown,
  type Node,
  nodeHostname,
  readableFormat,
} from "../../../../shared/model/node.js";
import { holdsResources } from "../../../../shared/model/resources.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { hasOneCopy } from "../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import { fail } from "../../../operations/core/step.js";
import { imageOf } from "../../../orchestration/scheduler/core/stack-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import {
  allVolumes,
  findDistributed,
  operationOf,
  policyOf,
  volumesNamed,
} from "../../../volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../../volumes/core/lookup/volume-users.js";
import { isNumbered, parseSlot, taskMounts } from "../../../volumes/core/model/mounts.js";
import { currentCopy } from "../../../volumes/core/model/volume-state.js";
import { homeOf, reports, requireHome, tasksOfUser, volumeOf } from "../copies.js";
import { eligibleNodes } from "./distributed-access.js";
import { constraintObstacle, imageObstacle, isBoundFor, roomObstacle } from "./service-fit.js";

/** How many nodes a refusal describes. */
const OBSTACLES_MAX = 3;

/** An operation, or the request for one. */
export type Intent = Pick<
  VolumeOperation,
  | "by"
  | "copy"
  | "mayChangeNode"
  | "mayStop"
  | "named"
  | "nodeId"
  | "operation"
  | "snapshotId"
  | "untilMs"
  | "usesRestoredCopy"
  | "volumes"
>;

/** Whether the operation only fills a copy of the service, which any node can run. */
export function leavesDataAlone({ operation }: Pick<Intent, "operation">): boolean {
  return operation === "verify" || operation === "verify-archive" || operation === "restore-beside";
}

/** The volume that an id or a name in the request refers to. */
export function firstKey({ named, volumes }: Pick<Intent, "named" | "volumes">): string {
  return (named ?? volumes)[0] ?? "";
}

/** @param excluded nodes that are not chosen for new copies @throws FailedPreconditionError */
export function chooseNode(
  view: StoreView,
  intent: Intent,
  excluded: readonly NodeId[] = [],
): NodeId {
  const isOpen = ({ id }: Node): boolean => !excluded.includes(id);
  const key = firstKey(intent);
  if (key === CLUSTER_BACKUP) {
    // Setting up hands the repository's password to the node, so managers come first.
    const nodes = ranked(
      view.nodes(),
      (node) => (node.manager ? 0 : 2) + Number(node.status.state !== "ready"),
    );
    return firstFit(nodes, resticObstacle, "no node can run restic");
  }
  const data = findDistributed(view, key);
  if (data !== undefined && intent.nodeId === undefined)
    return firstFit(
      eligibleNodes(view, data).filter(isOpen),
      orderObstacle,
      `no node can run a copy of ${key}`,
    );
  if (intent.operation === "backup") {
    const home = requireHome(view, volumeOf(view, key));
    const stops = intent.volumes.some((one) => stopLimitOf(view, one) !== undefined);
    refuse(stops ? orderObstacle(home) : resticObstacle(home));
    return home.id;
  }
  if (intent.nodeId === undefined)
    return chooseTarget(view, intent, candidates(view, intent).filter(isOpen));
  refuse(targetObstacle(view, intent, view.node(intent.nodeId) ?? fail("the node was removed")));
  return intent.nodeId;
}

/** A node that has the volumes, else for a restore one of their stack, else the one with the fewest tasks. @throws FailedPreconditionError */
export function chooseTarget(view: StoreView, intent: Intent, nodes: readonly Node[]): NodeId {
  const homes = intent.volumes.map((key) => homeOf(view, volumeOf(view, key))?.id);
  const ofStack = intent.operation === "restore" ? nodesOfStack(view, intent.volumes) : undefined;
  const rankOf = (node: Node): number => {
    if (homes.includes(node.id)) return -2;
    const isWorking = node.status.state === "ready" && !hasNetworkFault(node);
    if (!isWorking) return Number.MAX_SAFE_INTEGER;
    return ofStack?.has(node.id) ? -1 : view.tasksOfNode(node.id).length;
  };
  return firstFit(
    ranked(nodes, rankOf),
    (node) => targetObstacle(view, intent, node),
    `no node can take the volume ${firstKey(intent)} and its services`,
  );
}

/** Undefined unless the volume's backups stop its services. */
export function stopLimitOf(view: StoreView, key: string): number | undefined {
  const { dump, stopMs } = policyOf(view, key)?.policy ?? {};
  return dump === undefined ? stopMs : undefined;
}

/** Why the node cannot carry out orders, as a sentence. */
export function orderObstacle(node: Node): string | undefined {
  const isOld = node.description?.VolumeDetails === undefined;
  return (
    resticObstacle(node) ??
    (isOld ? `node ${nodeHostname(node)} needs a newer release of Skep` : undefined)
  );
}

/** @throws FailedPreconditionError if there is an obstacle */
export function refuse(obstacle: string | undefined): void {
  if (obstacle !== undefined) fail(obstacle);
}

export function resticObstacle(node: Node): string | undefined {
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
        (nodeHostname(node) === hostname || slots.some((one) => parseSlot(one).slot === node.id)),
    );
  const owner = hostname === undefined ? "a node that is lost" : `node ${hostname}`;
  return own.length > 0
    ? own
    : fail(
        `volume ${key} of a global service belongs to ${owner}: name the node that gets it with --node`,
      );
}

function targetObstacle(view: StoreView, intent: Intent, node: Node): string | undefined {
  const volumes = intent.volumes.map((key) => volumeOf(view, key));
  const isHome = volumes.every((volume) => homeOf(view, volume)?.id === node.id);
  if (isHome && intent.operation === "move") return undefined;
  const obstacle = orderObstacle(node);
  if (isHome || obstacle !== undefined) return obstacle;
  // A user must always be able to choose a copy. It can be moved afterwards.
  if (intent.operation === "revert") return nameObstacle(view, volumes, node);
  const excluded = constraintObstacle(view, volumes, node);
  if (excluded !== undefined || leavesDataAlone(intent)) return excluded;
  // After a disaster, a user may restore the volumes before the images.
  const needsImages = intent.operation === "move" || intent.by === "recovery";
  return (
    nameObstacle(view, volumes, node) ??
    roomObstacle(view, volumes, node) ??
    (needsImages ? imageObstacle(view, volumes) : undefined)
  );
}

/** A copy of the same volume makes way, but that of another slot cannot. */
function nameObstacle(view: StoreView, volumes: readonly Volume[], node: Node): string | undefined {
  const taken = volumes.find((volume) => {
    const { copies, key, name } = volume;
    const isOwn = copies.some(({ id }) => reports(node, { id, name }));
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

function ranked(nodes: readonly Node[], rankOf: (node: Node) => number): readonly Node[] {
  return nodes
    .map((node) => ({ node, rank: rankOf(node) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ node }) => node);
}

function firstFit(
  nodes: readonly Node[],
  obstacleOf: (node: Node) => string | undefined,
  refusal: string,
): NodeId {
  const obstacles = new Set<string>();
  for (const node of nodes) {
    const obstacle = obstacleOf(node);
    if (obstacle === undefined) return node.id;
    obstacles.add(obstacle);
  }
  return fail(
    `${refusal}: ${[...obstacles].slice(0, OBSTACLES_MAX).join("; ") || "there is no other node"}`,
  );
}

/** The nodes that have the other single volumes of the group's stack, or are getting them from a restore. */
export function nodesOfStack(view: StoreView, keys: readonly string[]): ReadonlySet<NodeId> {
  const group = keys.map((key) => volumeOf(view, key));
  const stacks = new Set(group.flatMap((volume) => stackOf(view, volume) ?? []));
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
    (isMember ? ofMembers : nodes).add(nodeId);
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
