/** Tells the user of a plan which host a service will wait for, and which tasks will not see the same files. */
import { canarySettings } from "../../../../../shared/model/canary.js";
import { describeNodeState, nodeAvailability } from "../../../../../shared/model/node.js";
import { replicaCount } from "../../../../../shared/model/scaling.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { DIRECTORIES } from "../../../../../shared/model/settings/table/volumes.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { isPlaced } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import { pathsOverlap } from "../../../../../shared/model/volumes/host-directories.js";
import { DirectoryIndex } from "../../../../scheduling/volumes/core/directories/directory-index.js";
import { DirectoryPlacement } from "../../../../scheduling/volumes/core/directories/directory-place.js";
import {
  describeWait,
  directoryTies,
} from "../../../../scheduling/volumes/core/directories/host-ties.js";
import {
  isInUse,
  mountedDirectories,
  replicasSpread,
  type SlotDirectory,
} from "../../../../scheduling/volumes/core/directories/mounted-directories.js";
import { parseSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";
import { adviseReunion, describeSplit, directorySplits } from "./directory-splits.js";
import { hostsOf, listOf, ownersOf, pathsOf } from "./list-directories.js";
import { describeTwoWriters, startsFirst } from "./start-first.js";

/**
 * @param after the state at the end of the dry run
 * @param service the service as it is in `after`
 */
export function directoryWarnings(before: StoreView, after: StoreView, service: Service): string[] {
  if (mountedDirectories(after, { service, slot: 1 }, service.revision).length === 0) return [];
  const splits = directorySplits(after, service).map(
    (split) => `${describeSplit(split)}. ${adviseReunion(after, split)}`,
  );
  return [...describeChange(before, after, service, { isSplit: splits.length > 0 }), ...splits];
}

/**
 * Says which drained or paused hosts the service's new tasks will wait for.
 * @param view the state at the end of the dry run
 */
export function inactiveHostWarnings(view: StoreView, service: Service): string[] {
  const warnings = new Set<string>();
  for (const task of view.tasksOfService(service.id)) {
    if (isPlaced(task) || !shouldRun(task.desired)) continue;
    const [tie] = directoryTies(view, { service, slot: task.slot }, task.revision);
    const node = tie && view.node(tie.nodeId);
    if (tie === undefined || node === undefined || nodeAvailability(node) === "active") continue;
    const reason = describeWait(view, tie, describeNodeState(node));
    warnings.add(`${serviceName(service.frame)} will wait, because ${reason}.`);
  }
  return [...warnings];
}

/** A change that leaves the directories as they are repeats none of this. */
function describeChange(
  before: StoreView,
  after: StoreView,
  service: Service,
  { isSplit }: { readonly isSplit: boolean },
): string[] {
  const name = serviceName(service.frame);
  const former = before.serviceByName(name);
  if (former !== undefined && summary(before, former) === summary(after, service)) return [];
  const placement = new DirectoryPlacement(after, { service, slot: 1 }, service.revision);
  const { paths } = placement;
  if (paths.length === 0) return [];
  const concerns = (used: SlotDirectory): boolean =>
    !used.isOnNetwork && paths.some((path) => pathsOverlap(path, used.path));
  const all = after.index(DirectoryIndex).used.filter(concerns);
  const own = all.filter(({ slot }) => parseSlot(slot).owner === name);
  const others = all.filter(
    (used) =>
      !own.includes(used) &&
      after.serviceByName(parseSlot(used.slot).owner) !== undefined &&
      isInUse(after, used),
  );
  // The deployment need not choose the same host as its dry run.
  const known = before.index(DirectoryIndex).used.filter(concerns);
  const settled = [...own, ...placement.locate()].filter(({ nodeId }) =>
    known.some((used) => used.nodeId === nodeId),
  );
  const place =
    settled.length === 0
      ? "of the host on which it first starts, and then waits whenever that host is away. A constraint chooses the host."
      : `of ${hostsOf(settled)}, and waits whenever its host is away.`;
  const sentences = [
    `${name} keeps its data in ${paths.join(", ")} ${place}`,
    ...describeSharing(after, service, own, others),
    `If every host has the same files there, add \`x-directories: { shared: [${paths.join(", ")}] }\`.`,
  ];
  return [
    sentences.join(" "),
    ...describeDivergence(after, service, own, isSplit ? [] : others),
    ...describeUpdates(after, service, paths).map((text) => `${name}: ${text}`),
  ];
}

/** What the service's way of updating does to the directories that it writes to. */
function describeUpdates(view: StoreView, service: Service, paths: readonly string[]): string[] {
  const written = mountedDirectories(view, { service, slot: 1 }, service.revision)
    .filter(({ isWritten, path }) => isWritten && paths.includes(path))
    .map(({ path }) => path);
  if (written.length === 0) return [];
  const spreads = replicasSpread(view, service, service.revision);
  const sentences: string[] = [];
  // Replicas that share a directory write to it at the same time anyway.
  if (startsFirst(service) && (spreads || replicaCount(service.frame) <= 1))
    sentences.push(describeTwoWriters(listOf(written)));
  if (spreads && canarySettings(service.frame).count > 0)
    sentences.push(
      `a canary starts on another host, without the files in ${listOf(written)}, and stays there when it is promoted. If the files matter, update without canaries.`,
    );
  return sentences;
}

function summary(view: StoreView, service: Service): string {
  return canonicalText([
    mountedDirectories(view, { service, slot: 1 }, service.revision),
    DIRECTORIES.read(service.frame.Labels),
    replicaCount(service.frame) > 1,
    startsFirst(service),
    canarySettings(service.frame).count > 0,
    replicasSpread(view, service, service.revision),
  ]);
}

function describeSharing(
  view: StoreView,
  service: Service,
  own: readonly SlotDirectory[],
  others: readonly SlotDirectory[],
): string[] {
  const sentences: string[] = [];
  const nodeIds = new Set(own.map(({ nodeId }) => nodeId));
  const spreads = replicasSpread(view, service, service.revision);
  if (replicaCount(service.frame) > 1 && nodeIds.size === 1 && !spreads)
    sentences.push("All its replicas run on that host.");
  const onSameHost = others.filter(({ nodeId }) => nodeIds.has(nodeId));
  if (onSameHost.length > 0) sentences.push(`It shares these files with ${ownersOf(onSameHost)}.`);
  return sentences;
}

function describeDivergence(
  view: StoreView,
  service: Service,
  own: readonly SlotDirectory[],
  others: readonly SlotDirectory[],
): string[] {
  const name = serviceName(service.frame);
  const isOnOtherHost = (used: SlotDirectory): boolean =>
    own.some(({ nodeId, path }) => nodeId !== used.nodeId && pathsOverlap(path, used.path));
  const replicas = own.filter(isOnOtherHost);
  const elsewhere = others.filter(isOnOtherHost);
  if (replicas.length > 0 && replicasSpread(view, service, service.revision))
    return [
      `${name}: its replicas on different hosts do not share ${pathsOf(replicas)}: each host has its own.`,
    ];
  if (elsewhere.length === 0) return [];
  return [
    `${name} does not share ${pathsOf(elsewhere)} with ${ownersOf(elsewhere)} on ${hostsOf(elsewhere)}: each host has its own.`,
  ];
}
