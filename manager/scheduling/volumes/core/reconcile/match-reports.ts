/**
 * Recognizes the recorded copies in the reports of the nodes. A copy has its id on its disk, so it is found under
 * another name, and on a host that has joined again as another node.
 */
import { Multimap } from "../../../../../shared/core/multimap.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { VolumeCopy } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isProvisional, type Report } from "../model/reports.js";

export interface Matches {
  readonly reportOfCopy: ReadonlyMap<VolumeCopy, Report>;
  /** The reports of copies that no record has. */
  readonly newCopies: readonly Report[];
}

export function matchReports(
  view: StoreView,
  copies: readonly VolumeCopy[],
  reports: readonly Report[],
): Matches {
  const reportOfCopy = new Map<VolumeCopy, Report>();
  const unmatched = new Set(reports);
  const match = (copy: VolumeCopy, possible: readonly Report[]): void => {
    const found = possible.find((report) => unmatched.has(report) && isSameCopy(copy, report));
    if (found === undefined) return;
    unmatched.delete(found);
    reportOfCopy.set(copy, found);
  };

  // The clone of a disk has the same ids. Each copy looks on its own node first, so that no clone is taken for its original.
  const byNode = indexReports(reports, ({ node }) => node.id);
  for (const copy of copies) match(copy, byNode.get(copy.nodeId));
  if (unmatched.size === 0) return { reportOfCopy, newCopies: [] };

  // A match on a host's new node replaces the match with the last description of its former node.
  const byHostname = indexReports(unmatched, ({ node }) => nodeHostname(node));
  const byId = indexReports(unmatched, ({ id }) => id);
  for (const copy of copies) {
    const recordedNode = view.node(copy.nodeId);
    const possible = byHostname.get(copy.hostname);
    if (recordedNode?.status.state !== "ready") possible.push(...byId.get(copy.id));
    match(
      copy,
      possible.filter(({ node }) => hasDiskOf(node, recordedNode)),
    );
  }

  const isStale = staleReportTest(view, copies, reports);
  return { reportOfCopy, newCopies: [...unmatched].filter((report) => !isStale(report)) };
}

/** A former node keeps its last description after its host has joined again. The reports in it are stale. */
function staleReportTest(
  view: StoreView,
  copies: readonly VolumeCopy[],
  reports: readonly Report[],
): (report: Report) => boolean {
  const byHostname = indexReports(reports, ({ node }) => nodeHostname(node));
  const byId = indexReports(reports, ({ id }) => id);
  const recordedIds = new Set(copies.map(({ id }) => id));
  const hasCurrent = copies.some(({ role }) => role === "current");
  return ({ id, name, node }) => {
    const hostname = nodeHostname(node);
    const isSuccessor = (other: Node): boolean =>
      other.createdAtMs > node.createdAtMs && nodeHostname(other) === hostname;
    const laterReports = byHostname.get(hostname).filter((other) => isSuccessor(other.node));
    if (isDown(node)) {
      if (recordedIds.has(id)) return true;
      if (hasCurrent && view.nodes().some(isSuccessor)) return true;
      laterReports.push(...byId.get(id));
    }
    return laterReports.some(
      (other) => hasDiskOf(other.node, node) && isSameCopy({ id, name, hostname }, other),
    );
  };
}

function indexReports(
  reports: Iterable<Report>,
  keyOf: (report: Report) => string,
): Multimap<Report> {
  const index = new Multimap<Report>();
  for (const report of reports) index.add(keyOf(report), report);
  return index;
}

/** Where an agent of an earlier release has reported no id, the names of the copy and of its host must do. */
function isSameCopy(
  copy: Pick<VolumeCopy, "hostname" | "id" | "name"> & { readonly nodeId?: string },
  report: Report,
): boolean {
  if (copy.id === report.id) return true;
  if (copy.name !== report.name) return false;
  const copyLacksId = isProvisional(copy.id);
  const reportLacksId = isProvisional(report.id);
  // On its own node, a provisional id changes only if a restore has replaced the copy.
  if (copy.nodeId === report.node.id) return copyLacksId !== reportLacksId;
  return (copyLacksId || reportLacksId) && copy.hostname === nodeHostname(report.node);
}

/** Whether a node that reports the same copy has taken the place of the former node, and is not its clone. */
function hasDiskOf(node: Node, former: Node | undefined): boolean {
  if (former === undefined) return !isDown(node);
  const isSameHost =
    nodeHostname(node) === nodeHostname(former) && node.status.address === former.status.address;
  // A host can join again before its former node is seen to be down.
  if (isSameHost && node.createdAtMs !== former.createdAtMs)
    return node.createdAtMs > former.createdAtMs;
  return isDown(former) && !isDown(node);
}
