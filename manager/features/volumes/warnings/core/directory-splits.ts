/** Services that should see the same files in a directory, but are tied to different hosts. */
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { pathsOverlap } from "../../../../../shared/model/volumes/host-directories.js";
import { DirectoryIndex } from "../../../../scheduling/volumes/core/directories/directory-index.js";
import { DirectoryPlacement } from "../../../../scheduling/volumes/core/directories/directory-place.js";
import {
  relocateCommand,
  slotsOfService,
  tieOf,
} from "../../../../scheduling/volumes/core/directories/host-ties.js";
import {
  replicasSpread,
  type SlotDirectory,
} from "../../../../scheduling/volumes/core/directories/mounted-directories.js";
import { parseSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";
import { hostsOf, ownersOf, pathsOf } from "./list-directories.js";

/** The uses of one path by the slots of one service. */
interface ServiceDirectory {
  readonly service: Service;
  readonly path: string;
  readonly uses: readonly SlotDirectory[];
}

export interface DirectorySplit {
  /** In the order of their names. A service is in one split at most. */
  readonly services: readonly [Service, ...Service[]];
  readonly directories: readonly ServiceDirectory[];
}

/** @param of only the split of this service is wanted */
export function directorySplits(view: StoreView, of?: Service): DirectorySplit[] {
  const all = recordedDirectories(view);
  const seen = new Set<Service>();
  const splits: DirectorySplit[] = [];
  for (const { service: first } of all) {
    if (seen.has(first) || (of !== undefined && of.id !== first.id)) continue;
    const group = new Set([first]);
    const diverging = new Set<ServiceDirectory>();
    for (const service of group) {
      seen.add(service);
      for (const own of all.filter((directory) => directory.service === service))
        for (const other of all.filter((directory) => areSplit(view, own, directory))) {
          group.add(other.service);
          diverging.add(other);
        }
    }
    const ordered = all.filter((directory) => diverging.has(directory));
    const [head, ...rest] = new Set(ordered.map(({ service }) => service));
    if (head === undefined) continue;
    splits.push({
      services: [head, ...rest],
      directories: ordered.map((directory) => ({ ...directory, uses: inForce(view, directory) })),
    });
  }
  return splits;
}

/** A sentence without a final period. */
export function describeSplit({ directories }: DirectorySplit): string {
  const all = directories.flatMap(({ uses }) => uses);
  return `The tasks of ${ownersOf(all)} on ${hostsOf(all)} have different files in ${pathsOf(all)}`;
}

/** @param argumentOf how a command names a node */
export function adviseReunion(
  view: StoreView,
  { directories }: DirectorySplit,
  argumentOf: (node: Node) => string = nodeHostname,
): string {
  const nodeIds = new Set(directories.flatMap(({ uses }) => uses.map(({ nodeId }) => nodeId)));
  const choices: string[] = [];
  for (const nodeId of nodeIds) {
    const node = view.node(nodeId as NodeId);
    const moving = node && usesToRelocate(view, directories, node);
    if (node === undefined || moving === undefined) continue;
    const commands = moving.map((used) => relocateCommand(view, tieOf(used), argumentOf(node)));
    choices.push(
      `To go on with the files on ${nodeHostname(node)}, run ${[...new Set(commands)].join(" and ")}.`,
    );
  }
  return [
    "If you need the files of several hosts, stop these services and merge the files on one.",
    ...choices,
    "If the files should differ, use different paths.",
  ].join(" ");
}

/** @returns undefined if the services cannot come together on the node */
function usesToRelocate(
  view: StoreView,
  directories: readonly ServiceDirectory[],
  node: Node,
): SlotDirectory[] | undefined {
  const moving: SlotDirectory[] = [];
  for (const { service, uses } of directories) {
    const elsewhere = uses.filter(({ nodeId }) => nodeId !== node.id);
    if (elsewhere.length === 0) continue;
    if (spreads(view, service) && elsewhere.length < uses.length) continue;
    if (spreads(view, service) && elsewhere.length > 1) return undefined;
    if (!accepts(view, service, node.id)) return undefined;
    moving.push(...elsewhere);
  }
  return moving.length === 0 ? undefined : moving;
}

function recordedDirectories(view: StoreView): ServiceDirectory[] {
  const directories = new Map<string, ServiceDirectory & { uses: SlotDirectory[] }>();
  for (const used of view.index(DirectoryIndex).used) {
    const service = view.serviceByName(parseSlot(used.slot).owner);
    if (service === undefined || used.isOnNetwork) continue;
    const key = `${serviceName(service.frame)} ${used.path}`;
    const directory = directories.get(key) ?? { service, path: used.path, uses: [] };
    directory.uses.push(used);
    directories.set(key, directory);
  }
  return [...directories.values()];
}

/** Both may be the same directory, whose replicas are then compared. */
function areSplit(view: StoreView, a: ServiceDirectory, b: ServiceDirectory): boolean {
  const nodeId = a.uses[0]?.nodeId;
  const isElsewhere = (used: SlotDirectory): boolean => used.nodeId !== nodeId;
  if (!a.uses.some(isElsewhere) && !b.uses.some(isElsewhere)) return false;
  if (!pathsOverlap(a.path, b.path)) return false;
  const hasOwnDirectories = spreads(view, a.service) || spreads(view, b.service);
  if (hasOwnDirectories && a.service === b.service) return false;
  const [ofA, ofB] = [inForce(view, a), inForce(view, b)];
  // Another service can share the directory of only one such replica.
  if (hasOwnDirectories && ofA.some((one) => ofB.some(({ nodeId }) => nodeId === one.nodeId)))
    return false;
  return ofA.some((one) =>
    ofB.some(
      (other) =>
        one.nodeId !== other.nodeId &&
        (one.isWritten || other.isWritten) &&
        (accepts(view, a.service, other.nodeId) || accepts(view, b.service, one.nodeId)),
    ),
  );
}

/** A record also has the paths of former releases, and the slots that are scaled away. */
function inForce(view: StoreView, { path, service, uses }: ServiceDirectory): SlotDirectory[] {
  const slots = new Set(slotsOfService(view, service).map(({ slot }) => slot));
  return uses.filter((used) => {
    const { slot } = parseSlot(used.slot);
    if (!slots.has(slot) && !isJob(service.frame)) return false;
    return new DirectoryPlacement(view, { service, slot }, service.revision).paths.includes(path);
  });
}

function spreads(view: StoreView, service: Service): boolean {
  return replicasSpread(view, service, service.revision);
}

function accepts(view: StoreView, service: Service, nodeId: string): boolean {
  const node = view.node(nodeId as NodeId);
  const { Placement } = view.revision(service.id, service.revision)?.template ?? {};
  return node !== undefined && matchesNode(parseConstraints(Placement?.Constraints ?? []), node);
}
