/** Finds the copies of records in the reports of the nodes: by their ids, whatever their nodes and names are now. */
import { type Node, nodeHostname } from "../../../shared/model/node.js";
import type { Volume, VolumeCopy } from "../../../shared/records/volume.js";
import type { StoreView } from "../../store/core/view.js";
import { keptName } from "./copy-names.js";
import { Groups } from "./groups.js";
import { isProvisional, type Report } from "./reports.js";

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
  const free = new Set(reports);
  const similar = new Groups<Report>();
  for (const report of reports)
    for (const key of [report.id, report.node.id, nodeHostname(report.node)])
      similar.add(key, report);
  const reportOfCopy = new Map<VolumeCopy, Report>();
  const match = (
    copy: VolumeCopy,
    keys: readonly string[],
    fits: (one: Report) => boolean,
  ): void => {
    const report = keys
      .flatMap((key) => similar.get(key))
      .find((one) => free.has(one) && isSame(copy, one) && fits(one));
    if (report !== undefined && free.delete(report)) reportOfCopy.set(copy, report);
  };
  // The clone of a disk has the same ids. Its copies are matched first, so none is mistaken for its original.
  for (const copy of copies) match(copy, [copy.nodeId], ({ node }) => node.id === copy.nodeId);
  for (const copy of copies) {
    const own = view.node(copy.nodeId);
    if (free.size > 0) match(copy, [copy.hostname, copy.id], ({ node }) => hasDiskOf(node, own));
  }
  const hasSuccessor = (report: Report): boolean =>
    [
      ...similar.get(nodeHostname(report.node)),
      ...(report.node.status.state === "down" ? similar.get(report.id) : []),
    ].some(
      (other) =>
        hasDiskOf(other.node, report.node) &&
        (other.node.createdAtMs > report.node.createdAtMs || other.id === report.id) &&
        isSame({ ...report, hostname: nodeHostname(report.node) }, other),
    );
  const ids = new Set(copies.map(({ id }) => id));
  const isStale = (report: Report): boolean =>
    (report.node.status.state === "down" && ids.has(report.id)) || hasSuccessor(report);
  return { reportOfCopy, unknown: [...free].filter((report) => !isStale(report)) };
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
  if (former === undefined) return node.status.state !== "down";
  const isSameHost =
    nodeHostname(node) === nodeHostname(former) && node.status.address === former.status.address;
  // A host can join again before its former node is seen to be down.
  if (isSameHost && node.createdAtMs !== former.createdAtMs)
    return node.createdAtMs > former.createdAtMs;
  return former.status.state === "down" && node.status.state !== "down";
}

/** The entry as its node reports it. A rename ends with the report of the new name. */
export function followReport(
  { name: own }: Volume,
  copy: VolumeCopy,
  { id, name, node }: Report,
): VolumeCopy {
  const { doubt, renameTo, ...rest } = copy;
  const known = isProvisional(id) && !isProvisional(copy.id) ? copy.id : id;
  const target = renameTo === keptName(own, copy.id) ? keptName(own, known) : renameTo;
  return {
    ...rest,
    id: known,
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
