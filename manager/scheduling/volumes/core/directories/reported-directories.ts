/**
 * A restored state does not know of later deployments and relocations. Once all of its nodes have reported, the
 * last use from before the restore says where a directory is. A host that reports later can only show a conflict.
 */
import { compareText } from "../../../../../shared/core/compare-text.js";
import type { DirectoryUse } from "../../../../../shared/docker-api/node-spec.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { pathsOverlap } from "../../../../../shared/model/volumes/host-directories.js";
import type { DirectoriesFacts, UsedDirectory } from "../../../../../shared/records/directories.js";
import type { StoreView } from "../../../../store/core/view.js";
import { awaitedNodes } from "../lookup/awaited-nodes.js";
import { hasPlaceholders, mountedName, userOfSlot } from "../model/mounts.js";
import {
  isInUse,
  mountedDirectories,
  replicasSpread,
  type SlotDirectory,
} from "./mounted-directories.js";

interface Report extends DirectoryUse {
  readonly node: Node;
  readonly atMs: number;
}

type Records = ReadonlyMap<string, DirectoriesFacts>;

/** 0 unless the state was restored. */
export function epochOf(view: StoreView): number {
  return view.cluster()?.epoch ?? 0;
}

/** The records as the hosts correct them. A move to another host becomes a relocation, which stops the tasks elsewhere. */
export function withReports(view: StoreView, known: Records): Records {
  const epoch = epochOf(view);
  if (epoch === 0 || awaitedNodes(view).length > 0) return known;
  const reports = lastReports(view);
  const earlier = reports.filter(({ Epoch }) => Epoch < epoch);
  if (earlier.length === 0) return known;
  const records = new Map(known);
  for (const group of sharingGroups(view, known)) {
    const last = reports.find((report) => isOfGroup(report, group));
    if (last === undefined || last.Epoch >= epoch) continue;
    for (const used of group) {
      const facts = records.get(used.slot);
      if (facts !== undefined && last.atMs > (facts.asOfMs ?? 0) && facts.chosenInEpoch !== epoch)
        records.set(used.slot, followed(facts, used, last));
    }
  }
  for (const report of earlier.filter((one) => holdsData(view, one))) {
    const facts: DirectoriesFacts = records.get(report.Slot) ?? { directories: [] };
    const { directories } = facts;
    if (directories.some(({ path }) => path === report.Path)) continue;
    // The slot has left this host since, and a relocation takes all of its directories along.
    const isElsewhere = directories.every(({ nodeId }) => nodeId !== report.node.id);
    if (isElsewhere && report.atMs < (facts.asOfMs ?? 0)) continue;
    const added = [...directories, usedOf(report)];
    records.set(report.Slot, { asOfMs: report.atMs, ...facts, directories: added });
  }
  return records;
}

/** The records with `conflictingNodeId` for the slots that have started on outdated files, and without it for all others. */
export function withConflicts(view: StoreView, known: Records): Records {
  if (epochOf(view) === 0 || awaitedNodes(view).length > 0) return known;
  const reports = allReports(view);
  const records = new Map<string, DirectoriesFacts>();
  for (const [slot, { conflictingNodeId: _former, ...facts }] of known) records.set(slot, facts);
  for (const group of sharingGroups(view, known)) {
    const missed = missedUse(group, reports, known, epochOf(view));
    if (missed === undefined) continue;
    for (const { slot } of group) {
      const facts = records.get(slot);
      if (facts !== undefined) records.set(slot, { ...facts, conflictingNodeId: missed.node.id });
    }
  }
  return records;
}

/** A use on another host of which the restored state did not know when it started the group's tasks. */
function missedUse(
  group: readonly SlotDirectory[],
  reports: readonly Report[],
  records: Records,
  epoch: number,
): Report | undefined {
  if (group.some(({ isOnNetwork }) => isOnNetwork)) return undefined;
  if (group.some(({ slot }) => records.get(slot)?.chosenInEpoch === epoch)) return undefined;
  const uses = reports.filter((report) => isOfGroup(report, group));
  if (uses.every(({ Epoch }) => Epoch < epoch)) return undefined;
  return uses.find(({ atMs, Epoch, node, Slot, Written }) => {
    if (Epoch >= epoch || group.some(({ nodeId }) => nodeId === node.id)) return false;
    const { asOfMs = 0, startedInEpoch } = records.get(Slot) ?? {};
    // The backup lacked the slot, so the restored state knew of none of its earlier writes.
    if (startedInEpoch === epoch) return Written === true;
    return atMs > asOfMs;
  });
}

function isOfGroup({ Path, Slot }: Report, group: readonly SlotDirectory[]): boolean {
  return group.some(({ path, slot }) => slot === Slot && path === Path);
}

/** The uses that the hosts report. The newest comes first. */
function allReports(view: StoreView): Report[] {
  return view
    .nodes()
    .flatMap((node) => (node.description?.DirectoryUses ?? []).map((use) => ({ ...use, node })))
    .flatMap((use) => resolved(view, { ...use, atMs: Date.parse(use.UsedAt) }) ?? [])
    .sort(newestFirst);
}

/** The last use of each path by each slot on any host. The newest comes first. */
function lastReports(view: StoreView): Report[] {
  const last = new Map<string, Report>();
  for (const report of allReports(view)) {
    const key = `${report.Slot} ${report.Path}`;
    if (!last.has(key)) last.set(key, report);
  }
  return [...last.values()];
}

/** A host that has joined again reports the same uses as its former node, which is down. */
function newestFirst(a: Report, b: Report): number {
  const byState = Number(isDown(a.node)) - Number(isDown(b.node));
  return b.atMs - a.atMs || byState || compareText(a.node.id, b.node.id);
}

/** @returns undefined if the slot or the path cannot be told, at least until the service exists again */
function resolved(view: StoreView, report: Report): Report | undefined {
  const user = userOfSlot(view, report.Slot);
  if (user === undefined)
    return report.OneOff === true || hasPlaceholders(report.Path) ? undefined : report;
  if (report.OneOff === true && replicasSpread(view, user.service, user.service.revision))
    return undefined;
  return { ...report, Path: mountedName(report.Path, user, undefined) ?? report.Path };
}

/** The recorded directories that have files in common on one host. Only together can they be relocated. */
function sharingGroups(view: StoreView, records: Records): SlotDirectory[][] {
  const all = [...records].flatMap(([slot, { directories }]) =>
    directories.map((used) => ({ ...used, slot })),
  );
  const left = new Set(all.filter((used) => isInUse(view, used)));
  const groups = all.filter((used) => !left.has(used)).map((used) => [used]);
  for (const first of left) {
    left.delete(first);
    const group = [first];
    for (const { isOnNetwork, nodeId, path } of group)
      for (const other of isOnNetwork ? [] : left) {
        if (other.isOnNetwork || other.nodeId !== nodeId || !pathsOverlap(other.path, path))
          continue;
        left.delete(other);
        group.push(other);
      }
    groups.push(group);
  }
  return groups;
}

/** The slot's other directories on the same host go along, as in a relocation. */
function followed(facts: DirectoriesFacts, used: SlotDirectory, last: Report): DirectoriesFacts {
  // The tasks of a network file system change hosts without a relocation.
  if (used.isOnNetwork && last.OnNetwork === true) return facts;
  if (used.nodeId === last.node.id) return { ...facts, asOfMs: last.atMs };
  const { hostname, isOnNetwork, nodeId } = usedOf(last);
  const directories = facts.directories.map((own) => {
    if (own.path === used.path) return { ...own, hostname, nodeId, isOnNetwork };
    return own.nodeId === used.nodeId ? { ...own, hostname, nodeId } : own;
  });
  return { directories, chosenNodeId: nodeId, asOfMs: last.atMs };
}

/** A slot that only reads needs no record, because it follows the one that writes. */
function holdsData(view: StoreView, { Path, Slot, Stays, Written }: Report): boolean {
  if (Written !== true) return false;
  const user = userOfSlot(view, Slot);
  const mounted = user && mountedDirectories(view, user, user.service.revision);
  return Stays === true || mounted?.some(({ path }) => path === Path) === true;
}

function usedOf({ node, OnNetwork = false, Path, Written = false }: Report): UsedDirectory {
  const host = { nodeId: node.id, hostname: nodeHostname(node) };
  return { path: Path, ...host, isWritten: Written, isOnNetwork: OnNetwork };
}
