/** Finds the copies of records in the reports of the nodes: by their ids, whatever their nodes and names are now. */
import { Multimap } from "../../../../shared/core/multimap.js";
import { isDown, type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { Volume, VolumeCopy } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
import { keptName } from "../model/copy-names.js";
import { isProvisional, type Report } from "../model/reports.js";

export interface Matches {
  readonly reportOfCopy: ReadonlyMap<VolumeCopy, Report>;
  /** The reports of copies that no record has. */
  readonly unknown: readonly Report[];
}

export function matchReports(
  view: StoreView,
  copies: readonly VolumeCopy[],
  reports: readonly Report[],
): Matches {
  const reportOfCopy = new Map<VolumeCopy, Report>();
  const free = new Set(reports);
  const match = (copy: VolumeCopy, candidates: readonly Report[]): void => {
    const report = candidates.find((one) => free.has(one) && isSame(copy, one));
    if (report !== undefined && free.delete(report)) reportOfCopy.set(copy, report);
  };
  // The clone of a disk has the same ids. Its copies are matched first, so none is mistaken for its original.
  const ofNode = grouped(reports, ({ node }) => [node.id]);
  for (const copy of copies) match(copy, ofNode.get(copy.nodeId));
  if (free.size === 0) return { reportOfCopy, unknown: [] };
  const similar = grouped(free, ({ id, node }) => [id, nodeHostname(node)]);
  for (const copy of copies) {
    const own = view.node(copy.nodeId);
    const candidates = [
      ...similar.get(copy.hostname),
      ...(own?.status.state === "ready" ? [] : similar.get(copy.id)),
    ];
    match(
      copy,
      candidates.filter(({ node }) => hasDiskOf(node, own)),
    );
  }
  return { reportOfCopy, unknown: withoutStale(view, [...free], { copies, reports }) };
}

/** A former node keeps its last description, although its host has joined again. */
function withoutStale(
  view: StoreView,
  unknown: readonly Report[],
  {
    copies,
    reports,
  }: { readonly copies: readonly VolumeCopy[]; readonly reports: readonly Report[] },
): readonly Report[] {
  const similar = grouped(reports, ({ id, node }) => [id, nodeHostname(node)]);
  const ids = new Set(copies.map(({ id }) => id));
  const hasCurrent = copies.some(({ role }) => role === "current");
  return unknown.filter(({ id, name, node }) => {
    const hostname = nodeHostname(node);
    const isSuccessor = (other: Node): boolean =>
      other.createdAtMs > node.createdAtMs && nodeHostname(other) === hostname;
    if (isDown(node) && (ids.has(id) || (hasCurrent && view.nodes().some(isSuccessor))))
      return false;
    const others = [
      ...similar.get(hostname).filter((one) => isSuccessor(one.node)),
      ...(isDown(node) ? similar.get(id) : []),
    ];
    return !others.some((one) => hasDiskOf(one.node, node) && isSame({ id, name, hostname }, one));
  });
}

function grouped(
  reports: Iterable<Report>,
  keysOf: (report: Report) => readonly string[],
): Multimap<Report> {
  const groups = new Multimap<Report>();
  for (const report of reports) for (const key of keysOf(report)) groups.add(key, report);
  return groups;
}

function isSame(
  copy: Pick<VolumeCopy, "hostname" | "id" | "name"> & { readonly nodeId?: string },
  report: Report,
): boolean {
  if (copy.id === report.id) return true;
  const [lacksId, reportLacksId] = [isProvisional(copy.id), isProvisional(report.id)];
  if (copy.name !== report.name) return false;
  // On its own node, a provisional id changes only if a restore has replaced the copy.
  if (copy.nodeId === report.node.id) return lacksId !== reportLacksId;
  return (lacksId || reportLacksId) && copy.hostname === nodeHostname(report.node);
}

/** Whether a node with the same copy has taken the place of the former one, and is not its clone. */
function hasDiskOf(node: Node, former: Node | undefined): boolean {
  if (former === undefined) return !isDown(node);
  const isSameHost =
    nodeHostname(node) === nodeHostname(former) && node.status.address === former.status.address;
  // A host can join again before its former node is seen to be down.
  if (isSameHost && node.createdAtMs !== former.createdAtMs)
    return node.createdAtMs > former.createdAtMs;
  return isDown(former) && !isDown(node);
}

/** The entry as its node reports it. A rename ends with the report of the new name. */
export function followReport(
  { name: own }: Volume,
  copy: VolumeCopy,
  { id, name, node, restoredMs }: Report,
): VolumeCopy {
  const { doubt, renameTo, ...rest } = copy;
  const known = isProvisional(id) && !isProvisional(copy.id) ? copy.id : id;
  const target = renameTo === keptName(own, copy.id) ? keptName(own, known) : renameTo;
  return {
    ...rest,
    id: known,
    ...(restoredMs > 0 && { restoredMs }),
    name,
    nodeId: node.id,
    hostname: nodeHostname(node),
    ...(target !== undefined && target !== name && { renameTo: target }),
    ...(doubt !== undefined && copy.role === "current" && { doubt: "earlier-epoch" as const }),
  };
}

/** The disks may be ahead of a restored state, so nothing is renamed or removed on its word. */
export function inEpoch(volume: Volume, epoch: number): Volume {
  if (volume.epoch === epoch) return volume;
  const copies = volume.copies.map(({ renameTo: _cancelled, ...copy }): VolumeCopy =>
    copy.role === "current" ? { doubt: "earlier-epoch", ...copy } : { ...copy, role: "kept" },
  );
  return { ...volume, epoch, copies };
}
